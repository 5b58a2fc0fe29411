import { onceForEach } from '@coffer/kernel';
import type { LogEntry } from './log-entry.ts';
import { tracedOf } from './traced-request.ts';
import type { CredentialFields } from './traced-request.ts';
import { concernsValue, mayConcernValue } from './value-entries.ts';
import type { WantedValue } from './value-entries.ts';

/** The clients whose requests an incident report looks for. */
export interface Callers extends CredentialFields {
  /** Tokens, accessors and login secrets, as the lines have them. */
  readonly keys: readonly string[];
  readonly entityId?: string | undefined;
  /** Matches instead every request, whoever made it, that returned or unwrapped a token or login secret. */
  readonly lineage?: true;
  /** Matches instead every request, whoever made it, that concerns a leaked value. */
  readonly value?: WantedValue;
}

const keysOf = onceForEach(({ keys }: Callers): ReadonlySet<string> => new Set(keys));

/** Whether a request was made with one of the keys, or created or unwrapped one. */
export function involves(entry: LogEntry, callers: Callers): boolean {
  if (callers.value) return concernsValue(entry, callers.value);
  const { caller, obtained, wrapped, unwrapped, issuedSecrets, presentedSecrets = [] } = tracedOf(entry, callers);
  const others = [...obtained, wrapped?.token, unwrapped?.token].flatMap((token) => token?.keys ?? []);
  if (callers.lineage) return others.length > 0 || issuedSecrets !== undefined;
  if (callers.entityId !== undefined && [caller.entityId, caller.actorId, caller.agentId].includes(callers.entityId))
    return true;
  return [...caller.keys, ...others, ...presentedSecrets].some((key) => keysOf(callers).has(key));
}

const MAY_BE_LINEAGE = /"path":"(?:auth\/|sys\/wrapping\/|sys\/mfa\/|cubbyhole\/response)|"wrap_info":/;

const membersOf = onceForEach(({ loginFields = [] }: Callers): RegExp => {
  const entities = ['entity_id', 'actor_entity_id', 'agent_id'];
  const names = ['client_token', 'token', 'accessor', ...entities, 'serial_number', ...loginFields];
  return new RegExp(`"(?:${names.join('|')})":"([^"]+)"`, 'g');
});

/** Rules out most lines before they are parsed. One pass over the line, however many callers are wanted. */
export function namesCaller(line: string, callers: Callers): boolean {
  if (callers.value) return mayConcernValue(line, callers.value);
  if (callers.lineage) return MAY_BE_LINEAGE.test(line);
  const keys = keysOf(callers);
  for (const [, text = ''] of line.matchAll(membersOf(callers)))
    if (text === callers.entityId || keys.has(text)) return true;
  return false;
}
