import { defineCorePath } from '@coffer/core-define-part';
import type { RequestContext, WriteEffect } from '@coffer/sdk';
import type { ReplicationGate } from './node-status.ts';
import { world } from './pipeline-world.fixture.ts';

const EFFECTS: readonly WriteEffect[] = ['ordinary', 'withdrawal', 'revocation', 'irreversible', 'site'];

/** `world` on a replicated site. A write to `effect/NAME` declares that effect, and `secondary/NAME` that rule. */
export function replicatedWorld(overrides: Partial<ReplicationGate> = {}) {
  const base = world();
  const admitted: (WriteEffect | undefined)[] = [];
  const confirmed: (WriteEffect | undefined)[] = [];
  const gate: ReplicationGate = {
    isSecondary: false,
    operationToken: () => undefined,
    admit: (effect) => void admitted.push(effect),
    confirm: (effect) => void confirmed.push(effect),
    ...overrides,
  };
  Object.assign(base.node, { replicationGate: () => gate });
  const handler = (_engine: unknown, _fields: unknown, context: RequestContext) => {
    base.order.push('handler');
    return base.state.handler(context);
  };
  const write = { summary: 'Write', handler };
  const paths = EFFECTS.map((effect) =>
    defineCorePath(effect, { fields: {}, help: { synopsis: 'Writes.' }, effect, update: write, delete: write }),
  );
  base.router.add(base.mountOf('effect/', 'effect', paths));
  const rules = (['serve', 'serve-reads', 'reject', 'forward'] as const).map((onSecondary) =>
    defineCorePath(onSecondary, {
      fields: {},
      help: { synopsis: 'About the site.' },
      effect: onSecondary === 'reject' ? 'ordinary' : 'site',
      onSecondary,
      read: write,
      update: write,
    }),
  );
  base.router.add(base.mountOf('secondary/', 'secondary', rules));
  return {
    ...base,
    admitted,
    confirmed,
    write: (effect: WriteEffect) => base.ask({ operation: 'update', path: `effect/${effect}` }),
  };
}
