import { leaseEnd } from '@coffer/core-engine-host';
import { NEVER_ABORTED, badRequest } from '@coffer/sdk';
import type { JsonObject, RenewalContext, SecretGrant, SecretType } from '@coffer/sdk';
import { PluginError } from './plugin.ts';
import type { WireRequest, WireResponse } from './plugin.ts';
import type { RunningEngine, Work } from './running-engine.ts';
import { requestOf } from './wire-request.ts';

/** What the server keeps with a lease. */
interface Kept {
  readonly secret_type: string;
  /** JSON. Vault parses what it keeps, and would round large numbers. */
  readonly internal: string;
}

export function wireSecret({ type, internal, ...terms }: SecretGrant, issuedMs: number): WireResponse['secret'] {
  const kept: Kept = { secret_type: type, internal: JSON.stringify(internal) };
  return { lease: { ...terms, issuedMs }, internalData: JSON.stringify(kept) };
}

/** @throws PluginError for a lease that this engine did not issue */
function leased(
  running: RunningEngine,
  wire: WireRequest,
  signal: AbortSignal,
): [SecretType<unknown>, JsonObject, Work] {
  const kept = JSON.parse(wire.secret?.internalData || 'null') as Partial<Kept> | null;
  const type = running.live.type.secretTypes?.find((each) => each.type === kept?.secret_type);
  if (!type || typeof kept?.internal !== 'string')
    throw new PluginError(`the lease has the type "${kept?.secret_type ?? ''}", which the engine does not issue`);
  const work = { request: requestOf(wire, 'update', running.setup.clock, signal), relativePath: wire.path };
  return [type, JSON.parse(kept.internal) as JsonObject, work];
}

export async function revokeLease(
  running: RunningEngine,
  wire: WireRequest,
  signal: AbortSignal,
): Promise<WireResponse | undefined> {
  const [type, internal, work] = leased(running, wire, signal);
  return running.transact(work, async (context, warnings) => {
    await type.revoke(running.live.engine, internal, context);
    return warnings.length > 0 ? { data: 'null', warnings } : undefined;
  });
}

/** For a secret whose request the server has cancelled: it gets no lease. @throws what the engine throws */
export async function revokeUnsent(running: RunningEngine, work: Work, secret: SecretGrant): Promise<void> {
  const { type, engine } = running.live;
  const secretType = type.secretTypes?.find((each) => each.type === secret.type);
  const request = { ...work.request, signal: NEVER_ABORTED };
  await running.transact({ ...work, request }, async (context) => secretType?.revoke(engine, secret.internal, context));
}

export async function renewLease(
  running: RunningEngine,
  wire: WireRequest,
  signal: AbortSignal,
): Promise<WireResponse> {
  const { live } = running;
  const [{ type, renew }, internal, work] = leased(running, wire, signal);
  const lease = wire.secret?.lease;
  if (!renew || !lease) throw badRequest('lease is not renewable');
  const { issuedMs, incrementSeconds, ttlSeconds: grantedTtlSeconds, maxTtlSeconds } = lease;
  return running.transact(work, async (context, warnings) => {
    const moment = { issuedMs, nowMs: context.nowMs, incrementSeconds, grantedTtlSeconds };
    const leaseTerms: RenewalContext['leaseTerms'] = (terms) => leaseEnd(live, { maxTtlSeconds, ...terms }, moment);
    const terms = await renew(live.engine, internal, { ...context, issuedMs, incrementSeconds, leaseTerms });
    const grant = {
      type,
      internal: terms.internal ?? internal,
      ttlSeconds: terms.ttlSeconds || grantedTtlSeconds,
      maxTtlSeconds: terms.maxTtlSeconds ?? maxTtlSeconds,
      renewable: true,
    };
    return { data: 'null', warnings, secret: wireSecret(grant, issuedMs) };
  });
}
