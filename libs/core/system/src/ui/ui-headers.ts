import { decodeUtf8Lossy } from '@coffer/kernel';
import { badRequest, checkHeaderName, foldName } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';

/** Below the system mount: one entry a header, by its canonical name. */
export const UI_HEADERS = 'config/ui/headers/';

const FRAMING: ReadonlySet<string> = new Set(['content-length', 'transfer-encoding']);

/** As HTTP libraries of Go spell names: `x-conf` is `X-Conf`. */
export const canonicalName = (name: string): string =>
  foldName(name).replace(/(^|-)([a-z])/g, (_, dash: string, letter: string) => dash + letter.toUpperCase());

/** @throws RequestError `bad-request` */
export function putUiHeader(view: StorageView, name: string, values: readonly string[]): void {
  if (values.length === 0) throw badRequest('header and values must be specified');
  if (name.toLowerCase().startsWith('x-vault-')) throw badRequest('X-Vault headers cannot be set');
  checkHeaderName(name);
  if (values.some((value) => /[\r\n\0]/.test(value))) throw badRequest('header values cannot contain line breaks');
  // Node refuses to send anything else, and each page would fail.
  if (values.some((value) => /[^\t -~\x80-\xff]/.test(value)))
    throw badRequest('header values can only contain printable Latin-1 characters');
  if (FRAMING.has(name.toLowerCase())) throw badRequest(`${name} cannot be set: the server controls response framing`);
  view.putJson(UI_HEADERS + canonicalName(name), values);
}

const parse = (bytes: Uint8Array): readonly string[] => JSON.parse(decodeUtf8Lossy(bytes)) as readonly string[];

/**
 * The headers that web pages are served with, by their names.
 *
 * @param storagePrefix where the system mount's keys begin
 * @throws BarrierError `sealed`
 */
export async function readUiHeaders(
  backend: ParsingBackend,
  storagePrefix: string,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const folder = storagePrefix + UI_HEADERS;
  const names = await backend.list(folder);
  const all = names.map(async (name) => [name, (await backend.getParsed(folder + name, parse)) ?? []] as const);
  return new Map(await Promise.all(all));
}
