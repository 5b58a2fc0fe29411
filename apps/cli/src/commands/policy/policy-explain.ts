import { ApiError, findMount } from '@coffer/api-client';
import type { DeniedOperation } from '@coffer/api-client';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { mountHint } from '../../hints/mount-hint.ts';
import { parseKeyValues } from '../../key-values.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

/** What the server tells: `sys/internal/explain`. */
type Explanation = Data<'POST sys/internal/explain'>;
type Verdict = NonNullable<Explanation['other_logins']>[number];

/** The command that tells why a request was refused, in words that a shell takes as they are. */
export function howToAskWhy({ operation, path, namespace }: DeniedOperation, program: string): string {
  const where = namespace === '' ? '' : `-namespace=${quoted(namespace)} `;
  return `To see which rule decided: ${program} policy explain ${where}-operation=${operation} ${quoted(path)}`;
}

const quoted = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`);

/** Answers "why was I denied?". */
export const policyExplain: Command = {
  name: 'policy explain',
  synopsis: 'Explains which rule allows or denies a request',
  usage: '[options] PATH [PARAMETER K=V...]',
  help: 'Shows which policy rule decides a request, why other rules do not apply, and the minimal policy that would allow it. The request is not executed.\n\n    $ vault policy explain -operation=write secret/data/app\n    $ vault policy explain -name=userpass/ann secret/shop/stripe',
  http: true,
  output: 'format',
  flags: [
    {
      name: 'operation',
      kind: 'text',
      value: 'string',
      help: 'read, list, write, create, update, patch, delete or scan. The default is read.',
    },
    {
      name: 'name',
      kind: 'text',
      value: 'string',
      help: 'User, role or group to check, such as userpass/ann. The default is your own token.',
    },
    {
      name: 'accessor',
      kind: 'text',
      value: 'string',
      help: 'Accessor of the token to check. The default is your own token.',
    },
    {
      name: 'client-address',
      kind: 'text',
      value: 'string',
      help: 'Client address to assume. The default is your own.',
    },
    { name: 'wrap', kind: 'text', value: 'duration', help: 'Response wrapping TTL to assume.' },
  ],
  completes: ['api-path'],
  arguments: { min: 1, max: Number.POSITIVE_INFINITY, text: '1' },
  async run(context) {
    const { client, args, flags, print, readInput } = context;
    const [path = '', ...pairs] = args;
    const body = {
      path,
      operation: flags.text('operation') ?? 'read',
      ...(pairs.length > 0 ? { parameters: parseKeyValues(pairs, { readInput, print }) } : {}),
      ...Object.fromEntries(
        [
          ['name', 'name'],
          ['accessor', 'accessor'],
          ['client-address', 'client_address'],
          ['wrap', 'wrap_ttl'],
        ].flatMap(([flag = '', field = '']) => (flags.has(flag) ? [[field, flags.text(flag)]] : [])),
      ),
    };
    const answer = await withErrorPrefix(
      `Error explaining ${path}`,
      client.send({ method: 'POST', path: 'sys/internal/explain', body }),
    );
    if (answer?.data?.subject === undefined)
      throw new CommandError(`The server did not say whose access it checked: use the CLI of the server's release`, 2);
    if (print.value(answer.data)) return 0;
    const explanation = answer.data as Explanation;
    show(context, explanation);
    if (explanation.allowed) await warnIfNotMounted(context, explanation.path);
    return 0;
  },
};

/** An allowed request still fails there. The lookup needs no approval, and spends no use of the token. */
async function warnIfNotMounted({ probe, print, program }: CommandContext, path: string): Promise<void> {
  await findMount(probe, path).catch((error: unknown) => {
    if (!(error instanceof ApiError)) throw error;
    const hint = mountHint(error.body, path, probe.settings.namespace ?? '', program);
    if (hint !== undefined) print.error(`\n${hint}`);
  });
}

function verdictOf({ allowed, uncertain, decision, message }: Verdict): string {
  const verdict = allowed ? 'Allowed' : 'Denied';
  const condition = decision === 'conditional' ? ' only with MFA or approval' : '';
  return `${uncertain ? 'Not certain' : verdict + condition}: ${message}`;
}

function show({ print }: CommandContext, explanation: Explanation): void {
  const { subject, rules, grant, advice, other_logins: others = [] } = explanation;
  print.line(`${verdictOf(explanation)}\nFor ${subject}.`);
  if (rules.length > 0) {
    const rows = rules.map((rule) => [
      `${rule.namespace ?? ''}${rule.policy}:${String(rule.line)}`,
      rule.path,
      rule.capabilities.join(', '),
      rule.why,
    ]);
    print.line(`\n${titledTable(['Rule', 'Path', 'Capabilities', 'Why'], rows)}`);
  }
  if (grant !== undefined) print.line(`\nThis policy would grant it:\n\n${grant.trimEnd()}`);
  if (advice !== undefined) print.line(`\n${advice}`);
  const otherRows = others.map((other) => [other.subject, verdictOf(other)]);
  if (others.length > 0) print.line(`\n${titledTable(['Other logins and tokens', 'Verdict'], otherRows)}`);
}
