import { definePath } from '@coffer/sdk';
import type { Rabbitmq } from './rabbitmq.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Says whether the broker answers, and lets the user of the mount in. It changes nothing.' },
  update: {
    summary: 'Try the connection',
    handler: async (rabbitmq: Rabbitmq, _fields, { request }): Promise<undefined> => {
      const broker = await rabbitmq.broker();
      await broker.verify(request.signal);
    },
  },
});
