import { ApiError } from '@coffer/api-client';
import type { Command, CommandContext } from '../../command.ts';
import { CommandError, withErrorPrefix } from '../../command-error.ts';
import { DryClient } from '../../dry-run.ts';
import type { FlagSpec } from '../../flags.ts';
import type { Printer } from '../../output/printer.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

/** Lines that a preview shows at most. */
const SHOWN_MAX = 50;

export type Transferred = Data<'POST sys/secrets/copy'>['secrets'][number];

export const transferFlags: readonly FlagSpec[] = [
  { name: 'dry-run', kind: 'bool', help: 'Show what would change, without changing anything.' },
  { name: 'force', kind: 'bool', help: 'Replace existing secrets, including all their versions.' },
  {
    name: 'cas',
    kind: 'text',
    help: 'With -force: the value from -dry-run, where secrets require check-and-set. Fails if they have changed since.',
  },
];

type Kind = 'copy' | 'move';

/** Returns the secrets of a response. Each has the `cas` of a dry run, because the JSON output is only this list. */
export function transferredIn(data: Readonly<Record<string, unknown>> | null | undefined): readonly Transferred[] {
  const secrets = (data?.secrets ?? []) as readonly Transferred[];
  return data?.cas === undefined ? secrets : secrets.map((secret) => ({ ...secret, cas: data.cas }));
}

async function ask({ args, client, flags }: CommandContext, kind: Kind, more: object): Promise<readonly Transferred[]> {
  const [from, to] = args;
  const answer = await client.send({
    method: 'POST',
    path: `sys/secrets/${kind}`,
    body: { from, to, cas: flags.text('cas'), ...more },
  });
  return transferredIn(answer?.data);
}

/** Asks for a preview only after a rejection, to show what is in the way: it counts against rate limits, too. */
async function transfer(context: CommandContext, kind: Kind, overwrite: boolean): Promise<readonly Transferred[]> {
  try {
    return await ask(context, kind, { overwrite });
  } catch (error) {
    if (overwrite || !(error instanceof ApiError) || error.status !== 400) throw error;
    const preview = await ask(context, kind, { dry_run: true });
    const taken = preview.filter(({ replaces }) => replaces !== undefined);
    if (taken.length === 0) throw error;
    if (!context.print.value(preview)) showTransferred(context.print, taken);
    throw new CommandError('Nothing was changed: these secrets already exist. Use -force to replace them', 2);
  }
}

/** A table of what goes where, cut off where it is long. */
export function showTransferred(print: Printer, secrets: readonly Transferred[]): void {
  const rows = secrets
    .slice(0, SHOWN_MAX)
    .map(({ from, to, versions, replaces }) => [
      from,
      to,
      String(versions),
      replaces === undefined ? '' : String(replaces),
    ]);
  print.line(titledTable(['From', 'To', 'Versions', 'Replaced versions'], rows));
  if (secrets.length > SHOWN_MAX) print.line(`and ${String(secrets.length - SHOWN_MAX)} more`);
}

function transferCommand(kind: Kind, verb: string, done: string): Command {
  return {
    name: `kv ${kind}`,
    synopsis: `${verb} secrets with all their versions`,
    usage: '[options] FROM TO',
    help: `${verb} a secret, or all secrets under a path that ends with "/", with versions and metadata. The operation is atomic and does not need read permission. Existing secrets at the destination are listed, and replaced only with -force.\n\n    $ vault kv ${kind} secret/app/db secret/billing/db\n    $ vault kv ${kind} secret/app/ archive/app/`,
    http: true,
    output: 'format',
    flags: transferFlags,
    completes: 'kv-path',
    arguments: { min: 2, max: 2 },
    async run(context) {
      const { client, flags, print } = context;
      const failed = `Error: nothing was ${kind === 'copy' ? 'copied' : 'moved'}`;
      // What stands for the request is shown, and not what would be asked before it.
      if (flags.bool('dry-run') && !(client instanceof DryClient)) {
        const preview = await withErrorPrefix(failed, ask(context, kind, { dry_run: true }));
        if (!print.value(preview)) showTransferred(print, preview);
        return 0;
      }
      const secrets = await withErrorPrefix(failed, transfer(context, kind, flags.bool('force')));
      if (!print.value(secrets)) print.line(`Success! ${done}: ${String(secrets.length)}`);
      return 0;
    },
  };
}

export const kvTransferCommands: readonly Command[] = [
  transferCommand('copy', 'Copies', 'Secrets copied'),
  transferCommand('move', 'Moves', 'Secrets moved'),
];
