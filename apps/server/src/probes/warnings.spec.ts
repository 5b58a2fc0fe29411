import { definePath, field } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import { probedNode } from './probed-node.fixture.ts';

const when = field.name('"now" or "later".');

const type: EngineType = {
  help: { synopsis: 'Warns.', description: '' },
  create: () => null,
  paths: [
    definePath('warn/:when', {
      fields: { when, idle: field.int('Does nothing.', { noEffect: 'there is no cache' }) },
      help: { synopsis: 'Adds a warning.' },
      update: {
        summary: 'Warn',
        handler: (_: unknown, fields, { warn }) => {
          const work = (): Promise<undefined> => Promise.resolve(void warn('careful\n'));
          return fields.when === 'now' ? work() : { afterCommit: work };
        },
      },
    }),
    definePath('return/:when', {
      fields: { when, warnings: field.strings('What to return.') },
      help: { synopsis: 'Returns warnings.' },
      update: {
        summary: 'Return',
        handler: (_: unknown, { when: time, warnings = [] }) =>
          time === 'now' ? { warnings } : { warnings, afterCommit: () => Promise.resolve(undefined) },
      },
    }),
  ],
};

const node = await probedNode({ info: { kind: 'secret', names: ['probe'] }, type });
afterAll(() => node.close());
await node.ask('POST', 'sys/mounts/probe', { type: 'probe' });
await node.ask('POST', 'sys/audit/memory', { type: 'memory' });

it('does not warn of a blank unknown field where the handler returns no warnings', async () => {
  const { status, headers } = await node.ask('POST', 'probe/return/now', { unknown: '' });
  expect([status, headers['x-coffer-warning']]).toEqual([204, undefined]);
});

describe.each(['now', 'later'])('a handler that finishes %s', (time) => {
  it.each([{}, { 'x-vault-wrap-ttl': '60' }])('keeps its 204 if it warns, which is audited: %j', async (sent) => {
    const { status, headers } = await node.ask('POST', `probe/warn/${time}`, {}, { headers: sent });
    expect([status, headers['x-coffer-warning']]).toEqual([204, 'careful%0A']);
    expect(node.audit.lines.at(-1)).toContain('"warnings":[');
  });

  it.each(['idle', 'unknown'])('keeps its 204 if the field "%s" is ignored', async (name) => {
    const { status, headers } = await node.ask('POST', `probe/warn/${time}`, { [name]: 1 });
    expect([status, headers['x-coffer-warning']]).toEqual([204, expect.stringContaining(name)]);
  });

  it('responds with 200 if it returns warnings, and with 204 if it returns none', async () => {
    const { status, body } = await node.ask('POST', `probe/return/${time}`, { warnings: ['careful'] });
    expect([status, body.warnings]).toEqual([200, ['careful']]);
    expect((await node.ask('POST', `probe/return/${time}`, {})).status).toBe(204);
  });
});
