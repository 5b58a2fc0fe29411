import { describe, expect, it } from '@jest/globals';
import { Secret } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { LineLog } from './line-log.ts';
import { LogLevels } from './log-levels.ts';
import { LogMonitors } from './log-monitors.ts';

function world() {
  const clock = new ManualClock();
  const monitors = new LogMonitors(clock);
  const written: string[] = [];
  const sink = (line: string): void => void written.push(line);
  const log = new LineLog('', { levels: new LogLevels('warn'), clock, format: 'standard', sink, monitors });
  return { clock, monitors, written, log };
}

const textOf = ({ value }: IteratorResult<Uint8Array, unknown>): string => Buffer.from(value as Uint8Array).toString();

describe('who reads the log along', () => {
  it('gets lines that the server does not write, in the form that was asked for, and no secret', async () => {
    const { monitors, written, log } = world();
    const reader = monitors.open('debug', 'json')[Symbol.asyncIterator]();
    log.named('core').debug('told', { key: new Secret('canary') });
    log.trace('not told');
    const line = textOf(await reader.next());
    expect(JSON.parse(line)).toMatchObject({
      '@level': 'debug',
      '@module': 'core',
      '@message': 'told',
      key: '[secret]',
    });
    expect(written).toEqual([]);
  });

  it('goes away while it waits, and costs nothing any more', async () => {
    const { monitors, log } = world();
    const reader = monitors.open('info', 'standard')[Symbol.asyncIterator]();
    const waiting = reader.next();
    await reader.return?.();
    expect(await waiting).toEqual({ done: true, value: undefined });
    log.info('to nobody');
    expect(monitors.wants(5)).toBe(false);
  });

  it('frees the place of a stream that nobody begins to read', async () => {
    const { clock, monitors } = world();
    monitors.open('info', 'standard');
    await clock.advance(30_000);
    expect(monitors.wants(5)).toBe(false);
  });

  it('loses lines that it does not take, and hears now and then that the connection lives', async () => {
    const { clock, monitors, log } = world();
    const reader = monitors.open('info', 'standard')[Symbol.asyncIterator]();
    for (let line = 0; line < 5000; line++) log.info('again');
    expect(textOf(await reader.next()).split('\n')).toHaveLength(1001);
    const quiet = reader.next();
    clock.advance(30_000);
    expect(textOf(await quiet)).toBe('\n');
  });
});
