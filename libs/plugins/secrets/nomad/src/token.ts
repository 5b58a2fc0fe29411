import { defineIntent, defineSecretType } from '@coffer/sdk';
import type { LeaseServer, RequestContext } from '@coffer/sdk';
import { leaseTermsOf } from './lease.path.ts';
import type { CreatedToken } from './nomad-api.ts';
import type { Nomad } from './nomad.ts';
import type { Role } from './role.path.ts';

/** As a lease keeps it. */
export interface Token extends LeaseServer {
  readonly accessorId: string;
}

/** Nomad's limit, in bytes. */
const NAME_MAX = 256;

/** Nomad may still act on a request for this long after it timed out. In milliseconds. */
const LATEST_MS = 10_000;

/** Nomad chooses the IDs, so a token whose response was lost can only be found by its name. */
export const creatingToken = defineIntent('token', {
  onlyCreates: true,
  latestMs: LATEST_MS,
  async undo(nomad: Nomad, begun: Token | (LeaseServer & { readonly name: string }), signal: AbortSignal) {
    await nomad.through(await nomad.servers.newest(begun.server), async (api) => {
      const ids = 'name' in begun ? await api.accessorsNamed(begun.name, signal) : [begun.accessorId];
      for (const id of ids) await api.deleteToken(id, signal);
    });
  },
});

export const tokenSecret = defineSecretType('token', {
  namedBy: ['accessorId'],
  async renew(_: Nomad, _token: Token, { view, incrementSeconds }) {
    const { ttlSeconds, maxTtlSeconds } = await leaseTermsOf(view);
    return { ttlSeconds: incrementSeconds || ttlSeconds, maxTtlSeconds };
  },
  async revoke(nomad: Nomad, { accessorId, server }: Token, context) {
    await nomad.servers.revoke(context, { name: accessorId, server }, (route) =>
      nomad.through(route, (api) => api.deleteToken(accessorId, context.request.signal)),
    );
  },
});

/** Cuts no character in half. */
const cut = (text: string, bytes: number): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytes)).read);

/** @throws RequestError */
export function createToken(
  nomad: Nomad,
  roleName: string,
  role: Role,
  { outside, caller, nowMs }: RequestContext,
): Promise<CreatedToken & LeaseServer> {
  return outside(creatingToken, async (begin, signal) => {
    const api = await nomad.api();
    // Nanoseconds, as in Vault. Random digits stand for those that the clock lacks, and make the name unique.
    const digits = String(nomad.mount.random.below(1_000_000)).padStart(6, '0');
    const whole = `vault-${roleName}-${caller?.displayName ?? ''}-${String(Math.floor(nowMs))}${digits}`;
    const name = cut(whole, Math.min(api.tokenNameMax || NAME_MAX, NAME_MAX));
    // Other tokens may have the same shortened name.
    if (name === whole) await begin({ name, server: api.address });
    const body = { Name: name, Type: role.tokenType, Policies: role.policies, Global: role.isGlobal };
    const token = await api.createToken(body, signal);
    if (name !== whole) await begin({ accessorId: token.accessorId, server: api.address });
    return { ...token, server: api.address };
  });
}
