/** Adds a warning to the response, and never changes its status. */
export type Warn = (text: string) => void;
