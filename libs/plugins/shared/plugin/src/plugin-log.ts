import { messageOf } from '@coffer/kernel';
import type { Clock, Log, LogFields } from '@coffer/kernel';

const CAUSES_MAX = 5;

/** The messages of an error and of its causes. */
function describe(error: Error): string {
  const messages: string[] = [];
  for (let next: unknown = error; next instanceof Error && messages.length < CAUSES_MAX; next = next.cause)
    messages.push(messageOf(next));
  return messages.join(': ');
}

const printable = (_key: string, value: unknown): unknown =>
  value instanceof Error ? describe(value) : typeof value === 'bigint' ? String(value) : value;

/** Writes the JSON lines that servers copy into their own log, which also filters them by level. */
export function pluginLog(write: (line: string) => void, clock: Clock, name = ''): Log {
  const at = (level: string) => (message: string, fields?: LogFields) => {
    // Vault reads only times with six decimals.
    const time = new Date(clock.nowMs()).toISOString().replace('Z', '000Z');
    const record = {
      '@timestamp': time,
      '@level': level,
      '@message': message,
      ...(name === '' ? {} : { logger: name }),
    };
    let line: string;
    try {
      line = JSON.stringify({ ...fields, ...record }, printable);
    } catch (error) {
      line = JSON.stringify({ ...record, fields: `not printable: ${messageOf(error)}` });
    }
    write(`${line}\n`);
  };
  return {
    trace: at('trace'),
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    named: (child) => pluginLog(write, clock, name === '' ? child : `${name}.${child}`),
  };
}
