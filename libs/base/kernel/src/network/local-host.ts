const LOCAL = /^(localhost|127\.\d+\.\d+\.\d+|\[?::1\]?)$/;

/** Whether a host, as it stands in a URL, is this very machine: nobody is on the way to it. */
export const isLocalHost = (host: string): boolean => LOCAL.test(host);
