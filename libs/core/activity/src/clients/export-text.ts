import { csvCell } from '@coffer/kernel';
import type { ClientExport, ExportedClient } from './client-export.ts';

/** Yields the clients anew each time that it is asked. */
type Clients = Pick<ClientExport, 'clients' | 'unordered'>;

/** Pieces of about this length are sent, in characters. */
const PIECE_LENGTH = 16 * 1024;

const encoder = new TextEncoder();

/** The lines of a text, some at a time. */
async function* pieces(lines: AsyncIterable<string>): AsyncGenerator<Uint8Array> {
  let text = '';
  for await (const line of lines) {
    text += `${line}\n`;
    if (text.length < PIECE_LENGTH) continue;
    yield encoder.encode(text);
    text = '';
  }
  if (text !== '') yield encoder.encode(text);
}

async function* jsonLines(clients: Clients): AsyncGenerator<string> {
  for await (const client of clients.clients()) yield JSON.stringify(client);
}

/** The cells of a client by their columns: `policies.0`, `entity_metadata.email`. */
function cellsOf(client: ExportedClient): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(client).flatMap(([name, value]): readonly (readonly [string, string])[] =>
      typeof value === 'object'
        ? Object.entries(value).map(([key, text]) => [`${name}.${key}`, String(text)] as const)
        : [[name, String(value)]],
    ),
  );
}

/** Columns are those that any client has, so that all are read twice. */
async function* csvLines(clients: Clients): AsyncGenerator<string> {
  const columns = new Set<string>();
  for await (const client of clients.unordered()) for (const column of cellsOf(client).keys()) columns.add(column);
  const [plain, nested] = [false, true].map((isNested) =>
    [...columns].filter((column) => column.includes('.') === isNested),
  ) as [string[], string[]];
  const all = [...plain, ...nested.sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))];
  yield all.map(csvCell).join(',');
  for await (const client of clients.clients()) {
    const cells = cellsOf(client);
    yield all.map((column) => csvCell(cells.get(column) ?? '')).join(',');
  }
}

/** Forms of an export: a JSON object in each line, or CSV. */
export const EXPORT_FORMS: ReadonlyMap<
  string,
  { readonly contentType: string; readonly text: (clients: Clients) => AsyncIterable<Uint8Array> }
> = new Map([
  ['json', { contentType: 'application/json', text: (clients: Clients) => pieces(jsonLines(clients)) }],
  ['csv', { contentType: 'text/csv', text: (clients: Clients) => pieces(csvLines(clients)) }],
]);
