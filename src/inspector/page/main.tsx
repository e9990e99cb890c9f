/**
 * Starts the page.
 *
 * @module
 */
import "./polyfills.ts";
import { render } from "preact";
import { stayConnected } from "./connection.ts";
import { followConnections } from "./cluster/glances.ts";
import { passOnReports } from "./reports.ts";
import { App } from "./shell/app.tsx";
import { listenToKeys } from "./shell/commands.ts";
import { followFragment } from "./shell/fragment.ts";
import { applyTheme } from "./shell/theme.ts";
import { startTicks } from "./shell/ticks.ts";
import { keepTitle } from "./shell/window_title.ts";
import { followLoginLinks } from "./shell/login_link.ts";

applyTheme();
startTicks();
keepTitle();
listenToKeys();
const loggedIn = followLoginLinks();
followFragment();
followConnections();
loggedIn.then(stayConnected);
passOnReports();
render(<App />, document.body);
