/**
 * One client's connection, whether it is a WebSocket or an event stream. The session owns its heartbeat, its
 * reauthorization and its end. `actors/serve/session.ts` draws its states.
 *
 * @module
 */
import { type AsyncContext, currentContext } from "../ports/async_context.ts";
import { AgeMap } from "../protocol/general/age_map.ts";
import { KEEP_ALIVE_MS, SILENCE_MS } from "../protocol/served.ts";
import { idOf, type Login, type Service } from "./access.ts";
import { joinReauthorizations } from "./reauthorize.ts";
import { Refusal, reported } from "./refusal.ts";
import { Tally } from "./tally.ts";

/** Heartbeats leave at multiples of this time, in ms, so that the process wakes once for many sessions. */
const BEAT_GRID_MS = 250;

/** How long a session that drains waits for its calls, in ms. */
const DRAIN_MS = 5_000;

/** The part of a period by which a session that has opened in an overload moves each time. More would renew the overload. */
const PHASE_STEP = 0.04;

/** For how long a call of `reauthorize` is remembered, in ms, and for how many users. A client notices a dead stream sooner, and then checks its logs anyway. */
const rememberedMs = 30_000, rememberedUsersMax = 20_000;

export type SessionState =
  | "greeting"
  | "identifying"
  | "open"
  | "draining"
  | "closed";

/** Why a session closes, if it matters to the transport. */
export type Ending = "silent" | "drained" | undefined;

export interface Transport {
  /** Its name in reports and metrics. */
  readonly name: "socket" | "stream";
  /** Whether the client answers heartbeats here, so that silence means it is gone. */
  readonly isAnswering: boolean;
  /** Whether a call has started, and has no answer yet. */
  readonly isBusy: boolean;
  heartbeat(): void;
  /** Runs `identify` again, with the latest credentials that it can get. */
  identifyAgain(): Promise<void>;
  close(ending: Ending): void;
}

/** What a session needs of its subscriptions. */
export interface SessionStream {
  heard(): void;
  expire(): void;
  outdateLogs(): void;
  end(): void;
}

/** The sessions of one handler. */
export class Sessions {
  readonly all: Set<Session> = new Set();
  /** Those that are open or drain. */
  readonly admitted: Tally = new Tally();
  isClosed = false;
  #opened = 0;
  #emptied: (() => void) | undefined;
  readonly #node: Service["node"] | undefined;
  #member: { stop(): void } | undefined;
  readonly #clock: Service["clock"] | undefined;
  /** When the program has reauthorized each user. */
  readonly #reauthorizedAtMs = new AgeMap<number>(rememberedUsersMax);

  /** It needs the service only if sessions have users. */
  constructor(service?: Pick<Service, "node" | "clock">) {
    this.#node = service?.node;
    this.#clock = service?.clock;
  }

  wasReauthorized(user: string): boolean {
    const atMs = this.#reauthorizedAtMs.get(user);
    return atMs !== undefined && this.#clock!.nowMs() - atMs < rememberedMs;
  }

  /** From the first call on, `reauthorize` reaches these sessions. */
  beReachable(): void {
    this.#member ??= this.#node &&
      joinReauthorizations(this.#node, async (user) => {
        this.#reauthorizedAtMs.set(user, this.#clock!.nowMs());
        const runs = [...this.all].flatMap((session) =>
          session.doubt(user) ?? []
        );
        return (await Promise.all(runs)).length;
      });
  }

  /** The part of `reauthorizeMs` by which a new session moves its reauthorizations forward. The golden ratio spreads a crowd evenly. */
  nextPhase(): number {
    return this.#opened++ * 0.618034 % 1;
  }

  delete(session: Session): void {
    this.all.delete(session);
    this.#endIfEmpty();
  }

  /** Makes clients connect again, perhaps to another replica. */
  dismiss(): void {
    for (const session of [...this.all]) session.drain();
  }

  /** Calls `emptied` once the last session has closed. */
  close(emptied: () => void): void {
    this.isClosed = true;
    this.#emptied = emptied;
    this.dismiss();
    this.#endIfEmpty();
  }

  #endIfEmpty(): void {
    if (!this.#emptied || this.all.size > 0) return;
    this.#member?.stop();
    this.#emptied();
    this.#member = this.#emptied = undefined;
  }
}

export class Session {
  state: SessionState = "greeting";
  readonly service: Service;
  readonly transport: Transport;
  /** That of its request, where frameworks keep the user. A change arrives in the context of the actor's first subscriber. */
  readonly context: AsyncContext = currentContext();
  /** Set once it has opened. */
  login!: Login;
  stream: SessionStream | undefined;
  /** When the client last answered a heartbeat. Undefined unless it is known to answer them. */
  heardAtMs: number | undefined;
  readonly #sessions: Sessions;
  /** The users that the program has reauthorized while this session didn't know its own. */
  #doubted: Set<string> | undefined;
  #reauthorizing: Promise<void> | undefined;
  /** Whether the program has asked for the running reauthorization. Regular ones can't afford to send logs again. */
  #hasChanged = false;
  /** What is left of its phase. */
  #phase = 0;
  #silentBeats = 0;
  #beat: unknown;
  /** The one deadline of its state: the greeting, the next reauthorization, or the end of draining. */
  #deadline: unknown;

  constructor(service: Service, sessions: Sessions, transport: Transport) {
    this.service = service;
    this.transport = transport;
    this.#sessions = sessions;
    sessions.all.add(this);
    this.#after(service.limits.greetingMs, () => this.close("silent"));
  }

  /** @throws If it has no user, or meets a limit. It is closed then. */
  async open(identify: () => Promise<Login>): Promise<void> {
    const { limits, admission } = this.service, { admitted } = this.#sessions;
    this.enter("identifying");
    try {
      this.#checkRoom();
      this.#sessions.beReachable();
      const login = await identify(), user = idOf(login.caller);
      while (this.#doubted?.delete(`${user}`)) {
        await login.identify(login.request);
      }
      this.#doubted = undefined;
      this.#checkRoom();
      if (admitted.of(user) >= limits.streamsPerCaller) {
        const detail =
          `A user can have ${limits.streamsPerCaller} streams at most`;
        this.service.warn(
          "streamsPerCaller",
          `${detail} (limits.streamsPerCaller), and one has reached that. If identify gives many visitors the same id, give each their own`,
        );
        throw new Refusal("unavailable", detail, 429);
      }
      admitted.add(user, 1);
      this.login = login;
    } catch (error) {
      this.close();
      throw error;
    }
    this.enter("open");
    this.#phase = this.#sessions.nextPhase();
    const isOverloaded = admission.identify.isOverloaded ||
      admission.authorize.isOverloaded;
    this.#reauthorizeLater(isOverloaded ? 0 : 1);
    this.#beatLater();
  }

  /** Whether its user was reauthorized lately. The client may have been between two streams then. */
  get wasReauthorized(): boolean {
    return this.#sessions.wasReauthorized(`${idOf(this.login.caller)}`);
  }

  /** Reauthorizes it now, if it is this user's. */
  doubt(user: string): Promise<void> | undefined {
    if (this.state === "identifying") (this.#doubted ??= new Set()).add(user);
    if (!this.login || `${idOf(this.login.caller)}` !== user) return undefined;
    return this.context.runInAsyncScope(() => this.#reauthorize(true));
  }

  /** The client has shown that it is still there. */
  heard(): void {
    this.#silentBeats = 0;
    this.heardAtMs = this.service.clock.nowMs();
    this.stream?.heard();
  }

  /** Hands the client on: starts no more calls, and closes once the others have their answers. */
  drain(): void {
    if (this.state === "draining") return;
    if (this.state !== "open") return this.close();
    this.enter("draining");
    this.#after(DRAIN_MS, () => this.close("drained"));
    this.answered();
  }

  /** The credentials may only be old. The client comes back with its current ones, and gets the refusal then. */
  revoke(): void {
    this.#outdateLogs();
    this.stream?.end();
    this.drain();
  }

  /** A call has ended. */
  answered(): void {
    if (this.state === "draining" && !this.transport.isBusy) {
      this.close("drained");
    }
  }

  close(ending?: Ending): void {
    if (this.state === "closed") return;
    this.enter("closed");
    this.service.clock.clearTimeout(this.#beat);
    this.#sessions.delete(this);
    if (this.login) this.#sessions.admitted.add(idOf(this.login.caller), -1);
    this.stream?.end();
    this.transport.close(ending);
  }

  /** Reports an error that no call has caused, unless it is only a refusal. */
  report(error: unknown): void {
    reported(this.service, error, { operation: this.transport.name });
  }

  /** Makes every transition. Only tests use it from outside. */
  enter(state: SessionState): void {
    this.service.clock.clearTimeout(this.#deadline);
    this.state = state;
  }

  #checkRoom(): void {
    const { isClosed, admitted } = this.#sessions;
    const { streams } = this.service.limits, isFull = admitted.total >= streams;
    if (isFull) {
      this.service.warn(
        "streams",
        `This server has ${streams} streams, so further clients get no updates. Raise limits.streams, or add a server`,
      );
    }
    if (isClosed || this.state === "closed" || isFull) {
      throw new Refusal("unavailable", "This server takes no more streams");
    }
  }

  #after(ms: number, task: (this: Session) => unknown): void {
    this.service.clock.clearTimeout(this.#deadline);
    this.#deadline = this.service.clock.setTimeout(
      () => this.context.runInAsyncScope(task, this),
      ms,
    );
  }

  /** Counts beats, not time, so that a pause of this process isn't held against the client. */
  #beatLater(): void {
    const { clock } = this.service, { transport } = this;
    this.#beat = clock.setTimeout(() => {
      if (
        transport.isAnswering &&
        ++this.#silentBeats * KEEP_ALIVE_MS >= SILENCE_MS
      ) {
        return this.close("silent");
      }
      this.#beatLater();
      transport.heartbeat();
    }, KEEP_ALIVE_MS - Math.floor(clock.nowMs() % BEAT_GRID_MS));
  }

  /** Without their phases, clients that have connected together would cause a storm in each period. */
  #reauthorizeLater(stepMax: number): void {
    const step = Math.min(this.#phase, stepMax);
    this.#phase -= step;
    this.#after(
      Math.ceil(this.service.limits.reauthorizeMs * (1 - step)),
      this.#reauthorize,
    );
  }

  /** One that is under way may have read the store too early, and must not end after this one. */
  #reauthorize(hasChanged = false): Promise<void> {
    return this.#reauthorizing = this.#reauthorizeAfter(
      this.#reauthorizing,
      hasChanged,
    );
  }

  async #reauthorizeAfter(
    earlier: Promise<void> | undefined,
    hasChanged: boolean,
  ): Promise<void> {
    await earlier;
    if (this.state === "closed") return;
    this.#hasChanged = hasChanged;
    try {
      await this.transport.identifyAgain();
    } catch (error) {
      this.report(error);
      return this.revoke();
    }
    if (this.state === "open") this.#reauthorizeLater(PHASE_STEP);
    this.#outdateLogs();
    this.stream?.expire();
  }

  #outdateLogs(): void {
    if (this.#hasChanged) this.stream?.outdateLogs();
    this.#hasChanged = false;
  }
}
