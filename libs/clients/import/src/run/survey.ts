import { DOT_SEGMENTS, hasDotSegment } from '../source/dot-segments.ts';
import type { Entries } from '../translate/entries.ts';
import { STAYS, UNNEEDED } from '../translate/translators.ts';
import type { Here } from './here.ts';
import type { Part } from './part.ts';
import { Tally } from './report.ts';
import type { PartReport } from './report.ts';
import type { Space } from './space.ts';

/** How many segments of a key tell what kind of entry it is. */
const TELLING = { ofMount: 1, ofServer: 2 } as const;

/**
 * Reads the whole source, and says what an import would do with it. Nothing is written. Entries that no translator
 * reads are in the report.
 *
 * @throws SourceError for the first entry that cannot be read
 */
export async function* survey(
  spaces: readonly Space[],
  parts: readonly Part[],
  here: Here,
): AsyncGenerator<PartReport> {
  for (const part of parts) yield surveyPart(part, here);
  // The root last: all others lie in it.
  for (const { path, entries } of spaces.toReversed())
    yield {
      name: path === '' ? 'the server itself' : path,
      comes: {},
      ...restOf(entries, UNNEEDED, STAYS, TELLING.ofServer),
    };
}

async function surveyPart(part: Part, here: Here): Promise<PartReport> {
  const { name, entries, refusal } = part;
  if (refusal !== undefined) {
    const count = entries.takeUnread().reduce((sum) => sum + 1, 0);
    return { name, comes: {}, stays: count === 0 ? [] : [{ what: 'entries', count, why: refusal }], unneeded: [] };
  }
  const comes: Record<string, number> = part.mount ? { [part.mount.what]: 1 } : {};
  const stays = new Tally();
  const unneeded = new Tally();
  for await (const found of part.found()) {
    if (!('left' in found)) comes[found.what] = (comes[found.what] ?? 0) + 1;
    else (found.unneeded ? unneeded : stays).add(found.left, found.why);
  }
  const rest = restOf(entries, part.unneeded ?? {}, {}, TELLING.ofMount);
  const cameAt = here.cameAt(name);
  return {
    name,
    ...(cameAt === undefined ? {} : { cameAt }),
    comes,
    stays: [...stays.all, ...rest.stays],
    unneeded: [...unneeded.all, ...rest.unneeded],
  };
}

type Reasons = Readonly<Record<string, string>>;

/** What nothing read, by the beginnings of the keys: a table of reasons has them, or so many segments tell. */
function restOf(
  entries: Entries,
  unneeded: Reasons,
  stays: Reasons,
  segments: number,
): Pick<PartReport, 'stays' | 'unneeded'> {
  const [needed, rest] = [new Tally(), new Tally()];
  for (const key of entries.takeUnread()) {
    const noUse = reasonFor(key, unneeded);
    if (hasDotSegment(key)) needed.add(key, DOT_SEGMENTS);
    else if (noUse) rest.add(`entries at ${noUse.beginning}`, noUse.why);
    else {
      const known = reasonFor(key, stays) ?? { beginning: folderOf(key, segments), why: UNKNOWN };
      needed.add(`entries at ${known.beginning}`, known.why);
    }
  }
  return { stays: needed.all, unneeded: rest.all };
}

const UNKNOWN = 'nothing here reads them yet: set it up again';

function reasonFor(key: string, reasons: Reasons): { readonly beginning: string; readonly why: string } | undefined {
  const found = Object.entries(reasons).find(([beginning]) => key.startsWith(beginning));
  return found && { beginning: found[0], why: found[1] };
}

function folderOf(key: string, segments: number): string {
  const all = key.split('/');
  return all.slice(0, segments).join('/') + (all.length > segments ? '/' : '');
}
