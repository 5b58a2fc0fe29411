import type { AuditDeviceRecord, AuditEvent } from '@coffer/core-api';
import { filterInputOf } from './device-filter.ts';
import type { FilterInput } from './device-filter.ts';
import { hasRoutingOptions, isTrue } from './device-options.ts';
import type { OpenDevice } from './open-device.ts';

type Devices = readonly OpenDevice[];

export const isFallback = ({ routed, options }: AuditDeviceRecord): boolean =>
  routed === true && isTrue(options.fallback);

/** Those without a filter and those whose filter matches; if there are none, the fallback device. */
export function devicesFor(devices: Devices, input: FilterInput): Devices {
  const matching = devices.filter(({ record, filter }) => !isFallback(record) && (filter?.(input) ?? true));
  return matching.length > 0 ? matching : devices.filter(({ record }) => isFallback(record));
}

/** By `AuditEvent.notes`. A write may turn from `create` into `update` between its two entries. */
const decisions = new WeakMap<object, { readonly input: FilterInput; readonly devices: Devices }>();

/** The devices that get an entry. A response goes wherever its request went. */
export function routeEntry(devices: Devices, event: AuditEvent): Devices {
  if (!devices.some(({ record }) => record.routed)) return devices;
  const earlier = event.notes && decisions.get(event.notes);
  const input = earlier?.input ?? filterInputOf(event);
  const chosen = devicesFor(devices, input);
  // Devices may have been enabled or disabled meanwhile.
  if (earlier) return devices.filter((device) => chosen.includes(device) || earlier.devices.includes(device));
  if (event.notes) decisions.set(event.notes, { input, devices: chosen });
  return chosen;
}

/** What an operator may not expect of these devices together. */
export function routingWarnings(records: readonly AuditDeviceRecord[]): readonly string[] {
  const [fallback, unfiltered] = [records.find(isFallback), records.find(({ routed }) => !routed)];
  const warnings = records
    .filter(({ routed, options }) => !routed && hasRoutingOptions(options))
    .map(
      ({ path }) =>
        `the audit device ${path} receives every entry: its options "filter" and "fallback" ` +
        'have no effect. Enable a new device to apply them',
    );
  if (fallback && unfiltered)
    warnings.push(`the fallback device ${fallback.path} receives nothing while ${unfiltered.path} has no filter`);
  if (records.length > 0 && !fallback && !unfiltered)
    warnings.push('requests that match no filter are not audited: enable a device with fallback=true');
  return warnings;
}

/** Why requests may be missing from the log of a device, if they may. */
export function routingGaps(device: AuditDeviceRecord): readonly string[] {
  const reason = isFallback(device) ? 'is a fallback device' : 'has a filter';
  return device.routed
    ? [`the audit device ${device.path} ${reason}: requests that it did not receive are missing`]
    : [];
}
