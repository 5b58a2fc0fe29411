import { ManualClock } from '@coffer/testing';
import { LineLog } from '../logging/line-log.ts';
import { LogLevels } from '../logging/log-levels.ts';
import { reloadEach } from './reload.ts';

it('SIGHUP reloads the rest where a part fails, and says which', async () => {
  const lines: string[] = [];
  const sink = (line: string): void => void lines.push(line);
  const log = new LineLog('', { levels: new LogLevels('info'), clock: new ManualClock(), format: 'standard', sink });
  const done: string[] = [];
  const parts = [
    { what: 'certificates', run: () => Promise.reject(new Error('no key')) },
    { what: 'audit files', run: () => done.push('audit files') },
  ];
  await reloadEach(parts, log);
  expect(done).toEqual(['audit files']);
  expect(lines).toHaveLength(1);
  expect(lines[0]).toMatch(/ERROR.*certificates: reload failed.*no key/);
});
