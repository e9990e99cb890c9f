// A sensor or a lamp, named after its room and kind: hall-door, hall-motion, hall-lamp, office-window.
import { drive, sense } from "./shared/hardware.ts";
import { name, startDevice } from "./cluster.ts";

sense(name, startDevice((value) => drive(name, value)));
