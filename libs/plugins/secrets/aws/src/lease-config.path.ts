import { badRequest, definePath, field, singleton } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { formatDuration, parseDurationSeconds } from '@coffer/kernel';
import type { Aws } from './aws.ts';

/** How long IAM users live. In seconds; 0: as the mount has it. */
export const leaseConfig = singleton<{ readonly leaseSeconds: number; readonly maxSeconds: number }>('config/lease');

export const leaseConfigPath = definePath('config/lease', {
  fields: {
    lease: field.string('How long an IAM user lives at first.'),
    lease_max: field.string('How long it lives at most.'),
  },
  help: { synopsis: 'Says how long IAM users live.' },
  read: {
    summary: 'Both times',
    handler: async (_: Aws, _fields, { view }): Promise<Response | undefined> => {
      const found = await leaseConfig.get(view);
      if (!found) return undefined;
      return { data: { lease: formatDuration(found.leaseSeconds), lease_max: formatDuration(found.maxSeconds) } };
    },
  },
  update: {
    summary: 'Set both times',
    handler: (_: Aws, { lease, lease_max: leaseMax }, { view }): undefined => {
      leaseConfig.put(view, {
        leaseSeconds: secondsOf('lease', lease),
        maxSeconds: secondsOf('lease_max', leaseMax),
      });
    },
  },
});

function secondsOf(name: string, text: string | undefined): number {
  if (!text) throw badRequest(`'${name}' is a required parameter`);
  const seconds = parseDurationSeconds(text);
  if (seconds === undefined) throw badRequest(`${name}: expected a duration such as 30m, got "${text}"`);
  return seconds;
}
