import { EXPIRY_WARNING_DAYS, isoTime, parseDurationSeconds, systemClock } from '@coffer/kernel';
import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { locateKv } from '../commands/kv/kv-mount.ts';
import type { KvPath } from '../commands/kv/kv-mount.ts';
import { UsageError } from '../flags.ts';
import { titledTable } from '../output/table.ts';
import { visibleMounts } from '../visible-mounts.ts';
import { DateSearch } from './date-search.ts';

const DAY_MS = 86_400_000;

/** `kv expiring`. @returns the exit code */
export async function expiring(context: CommandContext): Promise<number> {
  const { client, flags, print } = context;
  const within = flags.text('within') || `${String(EXPIRY_WARNING_DAYS)}d`;
  // Without a unit, 30 would be taken for seconds.
  const seconds = /^0$|[a-z]$/.test(within) ? (parseDurationSeconds(within) ?? -1) : -1;
  if (seconds < 0) throw new UsageError(`Invalid flag -within=${within}: expected a duration such as 30d or 12h`);
  const places = await placesToCheck(context);
  const search = new DateSearch(client);
  for (const { mount, path } of places)
    await withErrorPrefix(`Error checking ${path}`, search.add(mount, path.slice(mount.length)));

  const nowMs = systemClock.nowMs();
  const due = [...search.dates]
    .filter(([, ms]) => ms <= nowMs + seconds * 1000)
    .sort(([onePath, oneMs], [otherPath, otherMs]) => oneMs - otherMs || onePath.localeCompare(otherPath));
  const unknown = [...search.unknown].sort(([one], [other]) => one.localeCompare(other));
  const code = unknown.length > 0 ? 2 : 0;
  const report = {
    checked: places.map(({ path }) => path),
    secrets: due.map(([path, ms]) => ({ path, expires_at: isoTime(ms), expired: ms <= nowMs })),
    unknown: unknown.map(([path, reason]) => ({ path, reason })),
  };
  if (print.value(report)) return code;

  const rows = [
    ...due.map(([path, ms]) => [
      isoTime(ms).slice(0, 16).replace('T', ' '),
      ms <= nowMs ? 'expired' : String(Math.floor((ms - nowMs) / DAY_MS)),
      path,
    ]),
    ...unknown.map(([path, reason]) => ['unknown', '', `${path} (${reason})`]),
  ];
  print.line(
    rows.length > 0
      ? titledTable(['Expires (UTC)', 'Days', 'Path'], rows)
      : `No secret in ${report.checked.join(', ')} expires within ${within}.`,
  );
  return code;
}

/** @throws CommandError */
async function placesToCheck(context: CommandContext): Promise<readonly Omit<KvPath, 'version'>[]> {
  const { args, flags, probe } = context;
  if (args.length === 0 && !flags.text('mount')) {
    const { secret } = await withErrorPrefix('Cannot list the mounts', visibleMounts(probe));
    const mounts = secret.filter(({ isKv2 }) => isKv2).map(({ path }) => ({ mount: path, path }));
    if (mounts.length === 0) throw new CommandError('Expiry dates are unknown: the token sees no KV Version 2 mount');
    return mounts;
  }
  const places: KvPath[] = [];
  for (const argument of args.length > 0 ? args : ['']) {
    const place = await locateKv(context, argument, 'list');
    if (place.version === 1) throw new CommandError(`${place.path} is not in a KV Version 2 mount`, 1);
    places.push(place);
  }
  return places;
}
