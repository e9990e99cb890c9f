/**
 * The times and sizes by which a client works. This file imports nothing, so that bundlers can inline its numbers.
 *
 * @module
 */

// Listeners

/** How long events wait until a new listener is registered, in ms. */
export const LISTEN_MS_MAX = 5_000;

// Backoff

/** The first delay, in ms. It doubles each time, up to the maximum. */
export const DELAY_MS = 200, DELAY_MS_MAX = 5_000;

/** So many attempts come within a second of each other, which covers the time for which a client stays present. */
export const QUICK_ATTEMPTS = 14;

/** After an attempt that has lasted this long, delays start small again; in ms. */
export const STABLE_MS = 15_000;

/** Limit of `Retry-After`, in ms. Pages for maintenance often name an hour, and are gone much sooner. */
export const RETRY_AFTER_MS_MAX = 300_000;

// The connection

/** How long a stream waits for a new socket before it goes by HTTP, in ms. */
export const HEAD_START_MS = 1_000;

/** After this time without a response, something may be holding the first stream back; in ms. */
export const HELD_STREAM_MS = 2_000;

/** The longest backoff of a socket that fails while requests work, in ms. */
export const SOCKET_DELAY_MS_MAX = 600_000;

/** So many streams in a row may be replaced before their first updates. The next gets time for those, or views would freeze. */
export const CUTS_MAX = 2;

/** That time at most, and how often the stream is checked meanwhile; in ms. */
export const CATCH_UP_MS = 3_000, CATCH_UP_CHECK_MS = 50;

// Sockets

/** Larger bodies go through `fetch`, where a refusal of their size costs no connection. */
export const SOCKET_BYTES_MAX = 32_768;

/** Room for what a message has besides its body. */
export const HEAD_BYTES = 1_024;

/** Further requests go through `fetch`, so that none meets the server's limits for a socket. */
export const SOCKET_REQUESTS_MAX = 64;

// Requests

/** `fetch` hides the progress of an upload, so it gets the time that it needs at this speed. */
export const UPLOAD_BYTES_PER_SECOND = 4_096;

// Answers to keep-alives

/** Time limit of an answer, in ms: nearly until the next keep-alive, since new streams would add to a busy server's load. */
export const ANSWER_MS = 4_500;

/** On a slow link, keep-alives wait behind large updates. So this long after the last answer, any bytes get one; in ms. */
export const LATE_MS = 6_000;

// Lanes

/** Limit of one batch. A larger event travels alone. */
export const BATCH_BYTES = 32_768;

/** What an entry of a batch has besides its event, at most, and what the retry of an edit has. */
export const ENTRY_BYTES = 60, RETRY_BYTES = 160;

/** For how long events travel alone after a server or a host has turned out to take no batches, in ms. */
export const ALONE_MS = 60_000;

/** The delay from which on events count as being behind, in ms. */
export const BEHIND_MS = 1_000;

/** For so many later events, the actor remembers one that the program may repeat with its id. */
export const REPEATABLE_MAX = 1_024;

/** For so long after its call, the id of an error allows a retry; in ms. A store keeps a silent lane for at least a day more. */
export const REPEATABLE_MS = 518_400_000;

/** How often a waiting event that travels alone is repeated while an older one waits too, in ms. */
export const POLL_MS = 5_000;

// Batches

/** While a request is under way, the next one leaves after this time, in ms. */
export const GAP_MS = 33;

/** Limit of the requests that are under way. Browsers have six connections to a server. */
export const REQUESTS_MAX = 3;

/** After this much silence, a request is taken to wait for replies, and no longer counts as being under way; in ms. */
export const UNDER_WAY_MS = 1_000;

/** How long a lane without events keeps its request on the socket, in ms. A new one costs the server more than an event. */
export const REST_MS = 30_000;

// Hashes of views

/** A shorter view costs about as much as its hash and the reference to that. */
export const HELD_CHARS_MIN = 256;

/** What the field `have` needs besides its hashes. */
export const FIELD_BYTES = 32;

/** Most views are unchanged when they are requested again, so few hashes are best. */
export const CHUNK_CHARS = 4_096;

/** An `ask` nearly always changes the view, so small chunks pay off. */
export const ASK_CHUNK_CHARS = 512;
