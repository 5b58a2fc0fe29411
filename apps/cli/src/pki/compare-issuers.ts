import type { ApiClient } from '@coffer/api-client';
import type { CommandContext } from '../command.ts';
import { unlessNotFound, withErrorPrefix } from '../command-error.ts';
import { cleanPath } from '../commands/generic.ts';
import { titledTable } from '../output/table.ts';
import { readIssuer, relationOf } from './issuer.ts';
import type { Relation } from './issuer.ts';
import type { Data, KeyInfo } from '@coffer/api-types';

/** Answers of yes and no by name, with an empty line behind the table. @returns the exit code */
function printAnswers(
  { print }: CommandContext,
  titles: readonly [string, string],
  answers: Readonly<Record<string, boolean>>,
): number {
  if (print.value(answers)) return 0;
  const rows = Object.entries(answers).map(([name, answer]) => [name, String(answer)]);
  print.line(`${titledTable(titles, rows)}\n\n`);
  return 0;
}

/** `pki verify-sign`. @returns the exit code */
export async function verifySign(context: CommandContext): Promise<number> {
  const { client, args, print } = context;
  const [parent = '', child = ''] = args.map(cleanPath);
  const relation = relationOf(await readIssuer(client, parent), await readIssuer(client, child));
  if (print.format === 'table') print.line(`issuer:${parent}\nissued:${child}\n`);
  return printAnswers(context, ['field', 'value'], { ...relation });
}

/** The flags of `pki list-intermediates`, and what each wants of a certificate. */
const CRITERIA: Readonly<Record<string, { readonly relation: keyof Relation; readonly byDefault: boolean }>> = {
  subject_match: { relation: 'subject_match', byDefault: true },
  key_id_match: { relation: 'key_id_match', byDefault: true },
  path_match: { relation: 'path_match', byDefault: false },
  direct_sign: { relation: 'signature_match', byDefault: true },
  indirect_sign: { relation: 'trust_match', byDefault: true },
};

/** `pki list-intermediates`. @returns the exit code */
export async function listIntermediates(context: CommandContext): Promise<number> {
  const { client, args, flags } = context;
  const [parentPath = '', ...places] = args.map(cleanPath);
  const children: string[] = [];
  for (const place of places.length > 0 ? places : await pkiMounts(client))
    children.push(...(/\/(issuer|certs?|revoked)\//.test(place) ? [place] : await issuersOf(context, place)));
  const parent = await readIssuer(client, parentPath);
  const wanted = Object.entries(CRITERIA).filter(([flag, { byDefault }]) => flags.boolOr(flag) ?? byDefault);
  const found: Record<string, boolean> = {};
  for (const path of children.sort()) {
    const relation = relationOf(parent, await readIssuer(client, path));
    found[path] = wanted.every(([, criterion]) => relation[criterion.relation]);
  }
  return printAnswers(context, ['intermediate', 'match?'], found);
}

async function pkiMounts(client: ApiClient): Promise<readonly string[]> {
  const answer = await withErrorPrefix(
    'Failed to read the list of mounts',
    client.send({ method: 'GET', path: 'sys/mounts' }),
    1,
  );
  const mounts = Object.entries((answer?.data ?? {}) as Data<'GET sys/mounts'>);
  return mounts.filter(([, { type }]) => type === 'pki').map(([path]) => cleanPath(path));
}

/** Paths of the authorities of a mount, by their names where that is wanted and they have one. */
async function issuersOf({ client, flags }: CommandContext, mount: string): Promise<readonly string[]> {
  const answer = await withErrorPrefix(
    `Failed to list the issuers of ${mount}`,
    unlessNotFound(client.send({ method: 'GET', path: `${mount}/issuers`, query: { list: 'true' } })),
    1,
  );
  const ids = ((answer?.data?.['keys'] ?? []) as readonly unknown[]).map(String);
  const info = (answer?.data?.['key_info'] ?? {}) as Readonly<Record<string, KeyInfo<'LIST {pki}/issuers'>>>;
  return ids.map((id) => `${mount}/issuer/${(flags.bool('use_names') && info[id]?.issuer_name) || id}`);
}
