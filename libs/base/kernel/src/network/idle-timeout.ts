/**
 * How long our HTTP servers keep an idle connection, in milliseconds. The client must be the one to close it: a request
 * that crosses the server's close fails. Go's clients wait 90 s, while Node's servers by default wait only 5 s.
 */
export const HTTP_IDLE_TIMEOUT_MS = 300_000;
