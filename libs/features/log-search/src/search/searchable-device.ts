import type { AuditDeviceRecord, AuditLogs } from '@coffer/core-api';
import { isJsonx, isTrue } from '@coffer/core-audit';
import { badRequest } from '@coffer/sdk';

const isJson = ({ options }: AuditDeviceRecord): boolean => !isJsonx(options);

export const NO_FILES =
  'no audit device writes to searchable files: enable one, such as ' +
  '"coffer audit enable file file_path=/var/log/coffer/audit.log"';

/** What a text may look like in the lines of a device: hashed, or also in clear. */
export function loggedForms(audit: AuditLogs, device: AuditDeviceRecord, text: string): readonly string[] {
  const { log_raw: raw, hmac_accessor: hashed } = device.options;
  const inClear = isTrue(raw) || (hashed !== undefined && !isTrue(hashed));
  return [audit.hash(device.path, text), ...(inClear ? [text] : [])];
}

/** As `findDevice`, where nothing can be done without one. @throws RequestError `bad-request` */
export async function searchableDevice(audit: AuditLogs, name: string | undefined): Promise<AuditDeviceRecord> {
  const device = await findDevice(audit, name);
  if (!device) throw badRequest(NO_FILES);
  return device;
}

/**
 * Returns the device that is asked for, else one that keeps files, best unfiltered, hashed and whole, if there is one.
 *
 * @throws RequestError `bad-request` if the named device cannot be searched
 */
export async function findDevice(audit: AuditLogs, name: string | undefined): Promise<AuditDeviceRecord | undefined> {
  // Where the folder cannot be read, the search says so for this node; others may have theirs.
  const keepsFiles = (path: string): Promise<boolean> =>
    audit.files(path).then(
      (files) => files !== undefined && files.length > 0,
      () => true,
    );
  const kept: AuditDeviceRecord[] = [];
  for (const device of audit.list()) if (isJson(device) && (await keepsFiles(device.path))) kept.push(device);
  if (name !== undefined) {
    const wanted = name.endsWith('/') ? name : `${name}/`;
    const found = audit.list().find(({ path }) => path === wanted);
    if (found && !isJson(found)) throw badRequest(`device "${name}" writes JSONx: expected one with format=json`);
    if (found) return found;
    const names = kept.map(({ path }) => `"${path}"`).join(' or ');
    throw badRequest(`device "${name}": expected an audit device that writes to files${names && `: ${names}`}`);
  }
  const lack = ({ options, routed }: AuditDeviceRecord): number =>
    (routed ? 4 : 0) + Number(isTrue(options.log_raw)) * 2 + Number(Boolean(options.exclude));
  const [best] = kept.toSorted((one, other) => lack(one) - lack(other));
  return best;
}
