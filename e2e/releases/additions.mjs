/** Compares what the API has gained since a release with the table of what mixed clusters reject. */
import { FORMAT_FEATURES } from '../../apps/server/src/format-features.ts';

/** The surface names a mount by its default path. */
const TYPE_AT = { sys: 'system', secret: 'kv' };
const MOUNT_PATHS = { secret: 'sys/mounts/*', auth: 'sys/auth/*', audit: 'sys/audit/*' };

const isWrite = (entries) => entries.includes('POST') || entries.includes('PATCH');

function featuresAt(route, releasedFormat) {
  const [, mount, below] = /^((?:auth\/)?[^/]+)\/?(.*)$/.exec(route);
  return FORMAT_FEATURES.filter(
    ({ format, types, path }) =>
      format > releasedFormat && (types?.includes(TYPE_AT[mount] ?? mount) ?? true) && path.test(below),
  );
}

/** @returns {string[]} the new writes, body fields, field values and mount types that no row of a newer format covers */
export function ungatedAdditions(released, current, releasedFormat) {
  const isGatedType = (kind, type) =>
    featuresAt(MOUNT_PATHS[kind], releasedFormat).some(({ values }) => values?.type?.test(type));
  return [...current].flatMap(([subject, entries]) => {
    const [kind, name] = subject.split(' ');
    const before = released.get(subject) ?? [];
    const added = entries.filter((entry) => !before.includes(entry));
    if (kind === 'types') return added.filter((type) => !isGatedType(name, type)).map((type) => `${subject}: ${type}`);
    if (kind !== 'route' || !isWrite(entries)) return [];
    const [first, second] = name.split('/');
    if (first === 'auth' ? isGatedType('auth', second) : isGatedType('secret', first)) return [];
    const features = featuresAt(name, releasedFormat);
    if (features.some(({ fields, values, when }) => !fields && !values && !when)) return [];
    if (!isWrite(before)) return [subject];
    return added.flatMap((entry) => {
      const [, field, value] = /^(\w+)(?::|=(.*))/.exec(entry) ?? [];
      const isGated = features.some(({ fields, values }) => fields?.includes(field) || values?.[field]?.test(value));
      return field === undefined || isGated ? [] : [`${subject}: ${field}`];
    });
  });
}
