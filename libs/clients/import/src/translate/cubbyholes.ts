import { createHash } from 'node:crypto';
import type { Entries } from './entries.ts';
import type { Step } from './found.ts';
import type { OldMount } from './mount.ts';

const sha1 = (text: string): string => createHash('sha1').update(text).digest('hex');

/** The cubbyhole of a token: below its cubbyhole ID, or below a hash of a token that has a custom ID. */
export async function cubbyholeOf(
  all: Entries,
  mounts: readonly OldMount[],
  token: { readonly id: string; readonly cubbyhole_id?: string },
): Promise<Entries | undefined> {
  const mount = mounts.find(({ type }) => type === 'cubbyhole');
  if (!mount) return undefined;
  if (token.cubbyhole_id) return all.within(`logical/${mount.uuid}/${token.cubbyhole_id}/`);
  const salt = Buffer.from((await all.bytes('sys/token/salt')) ?? []).toString('utf8');
  return all.within(`logical/${mount.uuid}/${sha1(mount.uuid + sha1(salt + token.id))}/`);
}

/** The step ID of a token. */
export const tokenIdOf = (accessor: string): string => `auth/token/accessors/${accessor}`;

const IMPORT = 'auth/token/import/cubbyhole';

/** @param expiry the field with the token's expiry */
export async function* secretsIn(
  cubbyhole: Entries,
  { id, accessor }: { readonly id: string; readonly accessor: string },
  expiry: object,
): AsyncGenerator<Step> {
  for await (const [path, data] of cubbyhole.each()) {
    const body = { id, ...expiry, path, data };
    yield {
      what: 'cubbyhole secrets',
      id: `${tokenIdOf(accessor)} cubbyhole/${path}`,
      path: IMPORT,
      body,
      seen: 'twice',
      replace: [{ path: IMPORT, body: { ...body, replace: true } }],
      remove: [{ path: IMPORT, body: { accessor, path, remove: true } }],
      dependsOn: [tokenIdOf(accessor)],
    };
  }
}

/** A wrapping token keeps its response in its cubbyhole. @returns undefined if the response is gone */
export async function wrappingFields(cubbyhole: Entries | undefined): Promise<object | undefined> {
  const wrapped = await cubbyhole?.json<{ readonly response: string }>('response');
  const info = await cubbyhole?.json<{ readonly creation_path?: string }>('wrapinfo');
  return wrapped && { wrapped_response: wrapped.response, creation_path: info?.creation_path };
}
