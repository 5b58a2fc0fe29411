import { createReadStream } from 'node:fs';
import {
  IMPORT_BYTES_MAX,
  ImportError,
  decodeFile,
  detectFormat,
  displayJson,
  importWarnings,
  parseImport,
  stringsIn,
} from '@coffer/secret-files';
import type { Format, Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { UsageError } from '../../../flags.ts';
import { updateSecret } from './update-secret.ts';

const INPUT_FORMATS = new Map<string, Format>([
  ['env', '.env'],
  ['json', 'JSON'],
  ['yaml', 'YAML'],
]);

/** Stops one byte past the limit. */
const readFileText = async (file: string): Promise<string> =>
  decodeFile(Buffer.concat(await createReadStream(file, { end: IMPORT_BYTES_MAX }).toArray()));

function checkValues({ print }: CommandContext, values: Values, format: Format): void {
  for (const [key, value] of Object.entries(values)) {
    const name = displayJson(key);
    if (!stringsIn([key, value]).every((text) => text.isWellFormed()))
      throw new ImportError(`${name} has invalid Unicode, which the server would replace.`);
  }
  for (const warning of importWarnings(values, format)) print.error(`WARNING! ${warning}`);
}

async function readValues(context: CommandContext, file: string): Promise<Values> {
  const chosen = context.flags.text('input-format')?.toLowerCase();
  if (chosen !== undefined && !INPUT_FORMATS.has(chosen))
    throw new UsageError('-input-format must be env, json or yaml.');
  try {
    const text = file === '-' ? context.readInput(decodeFile) : await readFileText(file);
    const format = INPUT_FORMATS.get(chosen ?? '') ?? detectFormat(text, file);
    const values = parseImport(text, format);
    checkValues(context, values, format);
    return values;
  } catch (error) {
    if (!(error instanceof ImportError || (error instanceof Error && 'syscall' in error))) throw error;
    throw new UsageError(`Error importing ${file === '-' ? 'standard input' : file}: ${error.message}`);
  }
}

/** `kv import`. @returns the exit code */
export async function runImport(context: CommandContext): Promise<number> {
  const [path = '', file = ''] = context.args;
  return updateSecret(context, path, await readValues(context, file));
}
