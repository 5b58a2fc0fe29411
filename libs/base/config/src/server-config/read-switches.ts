import { optional } from './optional.ts';
import type { BlockReader, ConfigNote } from './reader.ts';
import type { ListenerOpening, ServerConfig } from './server-config.ts';

const OPENINGS: ReadonlyMap<string, ListenerOpening> = new Map([
  ['rekey', 'unauthenticated-rekey'],
  ['generate-root', 'unauthenticated-generate-root'],
  ['generate-operation-token', 'unauthenticated-operation-token'],
]);
/** Vault's minimum: a service that is away over a weekend must not lose track of its credentials. */
const IRREVOCABLE_SECONDS_MIN = 48 * 3600;

type Switches = Pick<ServerConfig, 'opens' | 'irrevocableLeaseSecondsMax' | 'sendsHostname' | 'sendsNodeId' | 'notes'>;

/** Top-level settings that turn on what is off by default. @throws ConfigError */
export function readSwitches(reader: BlockReader): Switches {
  const notes: ConfigNote[] = [];
  const families = reader.texts('enable_unauthenticated_access');
  for (const family of families?.filter((name) => !OPENINGS.has(name)) ?? []) {
    const reason = `for "${family}"; only ${[...OPENINGS.keys()].join(', ')} are supported`;
    notes.push(...reader.withoutEffect('enable_unauthenticated_access', reason));
  }
  const seconds = reader.duration('remove_irrevocable_lease_after') ?? 0;
  if (seconds > 0 && seconds < IRREVOCABLE_SECONDS_MIN)
    notes.push(...reader.withoutEffect('remove_irrevocable_lease_after', 'the minimum is "48h"'));
  return {
    ...optional(
      'opens',
      families?.flatMap((name) => OPENINGS.get(name) ?? []),
    ),
    ...optional('irrevocableLeaseSecondsMax', seconds >= IRREVOCABLE_SECONDS_MIN ? seconds : undefined),
    ...optional('sendsHostname', reader.bool('enable_response_header_hostname') || undefined),
    ...optional('sendsNodeId', reader.bool('enable_response_header_raft_node_id') || undefined),
    notes,
  };
}
