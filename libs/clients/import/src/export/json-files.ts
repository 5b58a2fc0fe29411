/* A JSON file for each object, in folders that follow its path. */
import { isRawJson, jsonObjectIn, visibleText } from '@coffer/kernel';
import { isData } from '../verify/objects.ts';
import { hashedName } from './file-format.ts';
import type { FileFormat } from './file-format.ts';

const PLAIN_NAME = /^[a-z0-9_]([a-z0-9_.@-]{0,98}[a-z0-9_])?$/;
/** The devices of Windows, and folders that could have the name of a file. */
const RESERVED_NAME = /^(con|prn|aux|nul|com\d|lpt\d)(\.|$)|\.json$/;
const FOLDERS_LENGTH_MAX = 300;

const safeName = (name: string): string =>
  PLAIN_NAME.test(name) && !RESERVED_NAME.test(name) ? name : hashedName(name, '~');

function fileNameOf(path: string): string {
  const segments = path.split('/');
  let folders = '';
  while (segments.length > 1 && folders.length < FOLDERS_LENGTH_MAX) folders += `${safeName(segments.shift() ?? '')}/`;
  return `${folders}${safeName(segments.join('/'))}.json`;
}

function withSortedFields(_field: string, value: unknown): unknown {
  if (!isData(value) || isRawJson(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

function pathIn(text: string): string | undefined {
  const { path, settings } = jsonObjectIn(text) ?? {};
  return typeof path === 'string' && isData(settings) ? path : undefined;
}

export const JSON_FILES: FileFormat = {
  extension: '.json',
  hasHashes: true,
  fileNameOf,
  pathIn,
  filesOf: (objects) => ({
    files: objects.map(({ path, settings }) => ({
      path,
      // Characters that turn the direction of text could mislead the reader of a diff.
      text: `${visibleText(JSON.stringify({ path, settings }, withSortedFields, 2))}\n`,
    })),
    unsupported: [],
    partial: [],
  }),
};
