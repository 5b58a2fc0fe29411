import { definePath, returns } from '@coffer/sdk';
import type { Rabbitmq } from './rabbitmq.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Tests that RabbitMQ is reachable and accepts the configured credentials. Changes nothing.' },
  effect: 'ordinary',
  update: {
    summary: 'Test the connection',
    response: returns.empty,
    handler: async (rabbitmq: Rabbitmq, _fields, { request }): Promise<undefined> => {
      const broker = await rabbitmq.broker();
      await broker.verify(request.signal);
    },
  },
});
