import { systemClock } from '@coffer/kernel';
import type { Command } from '../../command.ts';
import { withErrorPrefix } from '../../command-error.ts';
import { titledTable } from '../../output/table.ts';
import type { Data } from '@coffer/api-types';

const status: Command = {
  name: 'operator clock status',
  synopsis: 'Shows whether a grace period delays cleanup after a clock jump',
  usage: '[options]',
  help: "Shows the active node's time, and the time by which it cleans up.\n\n    $ vault operator clock status",
  http: true,
  output: 'format',
  arguments: { min: 0, max: 0 },
  async run({ client, print }) {
    const response = await withErrorPrefix(
      'Error reading the clock status',
      client.send({ method: 'GET', path: 'sys/clock' }),
    );
    const data = response?.data as Data<'GET sys/clock'>;
    if (print.value(data)) return 0;
    const rows = [
      ['Hold', String(data.hold)],
      ['Hold Remaining', `${String(data.hold_remaining_seconds)}s`],
      ['Time', data.time],
      ['Trusted Time', data.trusted_time],
      ['Confirmed Time', data.confirmed_time],
    ];
    print.line(titledTable(['Key', 'Value'], rows));
    return 0;
  },
};

const confirm: Command = {
  name: 'operator clock confirm',
  synopsis: 'Confirms the time, which ends the grace period after a clock jump',
  usage: '[options]',
  help:
    "Confirms that the server's clock is right. Everything that has expired by it is then deleted or revoked. " +
    "Fails if that clock is more than a minute from this machine's.\n\n    $ vault operator clock confirm",
  http: true,
  flags: [{ name: 'force', kind: 'bool', help: "Do not compare with this machine's clock." }],
  arguments: { min: 0, max: 0 },
  async run({ client, flags, print }) {
    const body = flags.bool('force') ? {} : { time: new Date(systemClock.nowMs()).toISOString() };
    await withErrorPrefix(
      'Error confirming the time',
      client.send({ method: 'POST', path: 'sys/clock/confirm', body }),
    );
    print.line('Success! Confirmed the time.');
    return 0;
  },
};

export const clockCommands: readonly Command[] = [status, confirm];
