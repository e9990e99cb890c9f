<script setup>
import { useSelector } from "@xstate/vue";
import { computed } from "vue";
import { listOf } from "./list.ts";

const props = defineProps(["id"]);
const list = computed(() => listOf(props.id));
const view = useSelector(list, (snapshot) => snapshot);
const add = () => list.value.send({ type: "add", text: "Milk" }).catch(alert);
</script>

<template>
  <ul><li v-for="item in view?.items">{{ item }}</li></ul>
  <button @click="add">Add</button>
  <p>{{ view?.unconfirmed ? "Saving" : "Saved" }}</p>
</template>
