import { variableText } from './env-writers.ts';
import { exportValues } from './export-file.ts';
import type { Target } from './export-file.ts';
import { ImportError } from './import-error.ts';
import { IMPORT_BYTES_MAX, parseImport } from './import-file.ts';
import { displayJson } from './values.ts';
import type { Values } from './values.ts';

function isRestored(key: string, value: unknown, target: Target): boolean {
  if (target === 'json' || target === 'yaml') return key !== '';
  try {
    return parseImport(exportValues({ [key]: value }, target).text ?? '', '.env')[key] === variableText(value);
  } catch (error) {
    if (error instanceof ImportError) return false;
    throw error;
  }
}

/** What an import would not restore from an export, although its target reads it correctly. */
export function reimportWarnings(values: Values, target: Target): readonly string[] {
  if (Object.keys(values).length === 0) return ['The secret has no keys, so there is nothing to import.'];
  if (new Blob([exportValues(values, target).text ?? '']).size > IMPORT_BYTES_MAX)
    return ['The file is larger than the 1 MiB that the import accepts.'];
  return Object.keys(values)
    .filter((key) => !isRestored(key, values[key], target))
    .map((key) => `${displayJson(key)} is right for this target, but importing the file would not restore it.`);
}
