import { ManualClock } from '@coffer/testing';
import { LineLog } from './line-log.ts';
import { LogLevels } from './log-levels.ts';
import type { LogFormat } from './line-log.ts';

function logged(
  format: LogFormat,
  fields: Readonly<Record<string, unknown>>,
  level: 'info' | 'error' = 'info',
): string {
  const lines: string[] = [];
  const sink = (line: string): void => void lines.push(line);
  new LineLog('', { levels: new LogLevels('info'), clock: new ManualClock(), format, sink })[level]('told', fields);
  return lines.join('');
}

describe('LineLog', () => {
  const long = 'x'.repeat(1_000_000);

  it.each(['standard', 'json'] as const)('bounds each text in a line: %s', (format) => {
    const error = new Error(long, { cause: new Error(long) });
    const line = logged(format, { path: long, error, nodes: [{ address: long }] });
    expect(line.length).toBeLessThan(15_000);
    expect(line).toContain('(1000000 characters)');
  });

  class JoinError extends Error {
    override name = 'JoinError';
    code = 'unreachable';
  }
  const refused = Object.assign(new Error('connect ECONNREFUSED 127.0.0.1:1'), { code: 'ECONNREFUSED' });

  it.each([
    [new JoinError('no response'), 'no response'],
    [new JoinError('cannot join', { cause: refused }), 'cannot join: connect ECONNREFUSED 127.0.0.1:1'],
    [new JoinError(`node-2: ${refused.message}`, { cause: refused }), 'node-2: connect ECONNREFUSED 127.0.0.1:1'],
    [Object.assign(new Error('socket hang up'), { code: 'ECONNRESET' }), 'socket hang up (ECONNRESET)'],
    [new TypeError('x is not a function'), 'TypeError: x is not a function'],
  ])('writes each message of an error once, and the class only for a bug: %s', (error, text) => {
    expect(JSON.parse(logged('json', { error }))).toMatchObject({ error: text });
  });

  it.each([
    [false, undefined],
    [true, 'at parse (a.ts:1:2)'],
  ])("with source maps %s, an error's stack is %s", (isEnabled, expected) => {
    const cause = new SyntaxError('quoted:\n    at a secret');
    cause.stack = `SyntaxError: ${cause.message}\n    at parse (a.ts:1:2)`;
    const before = process.sourceMapsEnabled;
    process.setSourceMapsEnabled(isEnabled);
    const line = logged('json', { error: new Error('failed', { cause }) }, 'error');
    process.setSourceMapsEnabled(before);
    expect((JSON.parse(line) as { stack?: string }).stack).toBe(expected);
  });

  it('does not quote what could not be parsed', () => {
    let error: unknown;
    try {
      JSON.parse('hunter2');
    } catch (thrown) {
      error = thrown;
    }
    expect(logged('standard', { error })).not.toContain('hunter2');
    expect(logged('json', { error: new Error('no', { cause: error }) })).not.toContain('hunter2');
  });
});
