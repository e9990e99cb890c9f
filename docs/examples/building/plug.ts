import mqtt from "npm:mqtt@5.18.1"; // on Node: "mqtt"
import { startDevice } from "./cluster.ts";

const broker = mqtt.connect("mqtt://127.0.0.1");
const report = startDevice((value) => {
  broker.publish("plug/set", `${value}`, { qos: 1 });
  return value;
});
broker.on("error", ({ message }) => console.error(`MQTT: ${message}`));
broker.on("message", (_topic, payload) => report(Number(payload)));
broker.subscribe("plug/state", { qos: 1 });
