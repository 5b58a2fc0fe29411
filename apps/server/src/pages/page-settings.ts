import type { ServerResponse } from 'node:http';

/** Injection token of `PageSettings`. */
export const PAGE_SETTINGS = Symbol('page settings');

/** What pages need of the node. */
export interface PageSettings {
  /** Headers that operators want pages to have, by their names. */
  uiHeaders(): Promise<ReadonlyMap<string, readonly string[]>>;
}

/** Sets the headers of `sys/config/ui/headers`. */
export async function setUiHeaders(settings: PageSettings, response: ServerResponse): Promise<void> {
  for (const [name, values] of await settings.uiHeaders()) response.setHeader(name, values);
}
