import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { isGeneratedEntityName, matchesName, qualifiedName, systemClock } from '@coffer/kernel';
import type { Command, CommandContext } from '../command.ts';
import { withErrorPrefix } from '../command-error.ts';
import { DETAILS_HEADERS } from '../details.ts';
import { NEVER_HELD } from '../held-requests.ts';
import { titledTable } from '../output/table.ts';
import { noMatch } from './no-match.ts';

/** Tokens that are looked up at a time. */
const CONCURRENT = 16;

type Token = Data<'POST auth/token/lookup-accessor'>;

/** Undefined for a token that has ended since its accessor was listed. @throws ApiError, ConnectionError */
async function tokenOf(client: ApiClient, accessor: string): Promise<Token | undefined> {
  try {
    const answer = await client.send({
      method: 'POST',
      path: 'auth/token/lookup-accessor',
      body: { accessor },
      headers: DETAILS_HEADERS,
    });
    return (answer?.data ?? undefined) as Token | undefined;
  } catch (error) {
    if (error instanceof ApiError && error.has('invalid-accessor')) return undefined;
    throw error;
  }
}

/** What the accessors lead to. */
async function tokensOf(client: ApiClient, accessors: readonly string[]): Promise<readonly Token[]> {
  const waiting = [...accessors];
  const found: Token[] = [];
  const worker = async (): Promise<void> => {
    for (let accessor = waiting.pop(); accessor !== undefined; accessor = waiting.pop()) {
      const token = await tokenOf(client, accessor);
      if (token) found.push(token);
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT }, worker));
  return found;
}

/** Undefined unless the owner is an entity's ID, or a name such as `entity/NAME`. */
function entityPathOf(owner: string): string | undefined {
  const name = qualifiedName(owner.trim());
  const rest = name.replace(/^entity\//, '');
  if (/^[0-9a-f-]{36}(\.\w+)?$/.test(rest)) return `identity/entity/id/${rest}`;
  return rest !== name || isGeneratedEntityName(rest) ? `identity/entity/name/${rest}` : undefined;
}

/** Tokens keep the ID of an entity that was merged into another. */
async function entityIdsOf(owner: string, { client, print }: CommandContext): Promise<readonly unknown[]> {
  const path = entityPathOf(owner);
  if (path === undefined) return [owner];
  try {
    const entity = await client.send({ method: 'GET', path, headers: NEVER_HELD });
    if (entity?.data) return [owner, entity.data.id, entity.data.merged_entity_ids ?? []].flat();
  } catch (error) {
    if (!(error instanceof ApiError && (error.status === 403 || error.isMissing))) throw error;
  }
  const missing = path.endsWith(`/id/${owner}`) ? 'tokens of entities merged with it' : 'its tokens';
  print.warn([`The entity could not be read: ${missing} are not listed`]);
  return [owner];
}

const hasName = (token: Token, part: string): boolean =>
  [token.client_name, token.display_name].some((name) => name && matchesName(name, part));

const policiesOf = (token: Token): readonly string[] =>
  [token.policies, token.identity_policies].flatMap((list) => (Array.isArray(list) ? list.map(String) : []));

const endOf = ({ expire_time: text }: Token): number =>
  typeof text === 'string' ? Date.parse(text) : Number.POSITIVE_INFINITY;

/** Where no use is known, the token is as idle as it is old. */
const idleSinceOf = ({ last_used_time: used, issue_time: issued }: Token): number => Date.parse(String(used ?? issued));

/** Vault has no such command. */
const list: Command = {
  name: 'token list',
  synopsis: 'List tokens by owner, policy, expiry and last use',
  usage: '[options]',
  help: 'Lists tokens in order of expiry, with their accessors, which you can use to revoke them.\n\n    $ vault token list -policy=admin\n\n    $ vault token list -never-expires\n\n    $ vault token list -unused-for=720h',
  http: true,
  output: 'format',
  flags: [
    { name: 'policy', kind: 'text', completes: 'policy', value: 'string', help: 'Only tokens with this policy.' },
    {
      name: 'owner',
      kind: 'text',
      value: 'string',
      help: 'Only tokens whose client name or display name contains this string, or of this user or entity: userpass/ann, entity/NAME or an ID.',
    },
    {
      name: 'expires-within',
      kind: 'duration',
      value: 'duration',
      help: 'Only tokens that expire within this duration.',
    },
    { name: 'never-expires', kind: 'bool', help: 'Only tokens that never expire.' },
    {
      name: 'unused-for',
      kind: 'duration',
      value: 'duration',
      help: 'Only tokens that were not used for this duration.',
    },
  ],
  arguments: { min: 0, max: 0 },
  async run(context) {
    const { client, flags, print } = context;
    const answer = await withErrorPrefix(
      'Error listing tokens',
      client.send({ method: 'LIST', path: 'auth/token/accessors' }),
    );
    const keys = answer?.data?.keys;
    const accessors = Array.isArray(keys) ? keys.map(String) : [];
    const all = await withErrorPrefix('Error looking up tokens', tokensOf(client, accessors));
    const [policy, owner, within] = [flags.text('policy'), flags.text('owner'), flags.seconds('expires-within')];
    const entityIds = await entityIdsOf(owner ?? '', context);
    const unusedSinceMs = systemClock.nowMs() - flags.seconds('unused-for') * 1000;
    const wanted = all
      .filter((token) => policy === undefined || policiesOf(token).includes(policy))
      .filter((token) => !owner || hasName(token, owner) || entityIds.includes(token.entity_id))
      .filter((token) => within === 0 || endOf(token) <= systemClock.nowMs() + within * 1000)
      .filter((token) => !flags.bool('never-expires') || endOf(token) === Number.POSITIVE_INFINITY)
      .filter((token) => !flags.has('unused-for') || idleSinceOf(token) <= unusedSinceMs)
      .sort((a, b) => (endOf(a) < endOf(b) ? -1 : endOf(a) > endOf(b) ? 1 : 0));
    if (print.value(wanted)) return 0;
    const rows = wanted.map((token) => [
      String(token.accessor),
      token.display_name,
      policiesOf(token).join(', '),
      String(token.issue_time),
      String(token.expire_time ?? 'never'),
      String(token.last_used_time ?? 'unknown'),
      token.client_name ?? token.display_name,
    ]);
    const titles = ['Accessor', 'Owner', 'Policies', 'Issued', 'Expires', 'Last use', 'Client'];
    const none = noMatch('tokens', flags, ['policy', 'owner'], ['expires-within', 'never-expires', 'unused-for']);
    print.line(rows.length === 0 ? none : titledTable(titles, rows));
    return 0;
  },
};

export const tokenListCommands: readonly Command[] = [list];
