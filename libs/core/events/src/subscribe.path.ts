import { coreContext, reauthorize } from '@coffer/core-api';
import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { EventService } from './event-service.ts';
import { Selection } from './selection.ts';

/** `sys/events/subscribe/:event_type`. */
export const subscribePath = definePath('events/subscribe/:event_type+', {
  fields: {
    event_type: field.name('The type of the events, in which `*` stands for any text: `kv-v2/data-write`, `kv*`.'),
    json: field.bool("Messages are CloudEvents in JSON; otherwise Vault's messages in Protocol Buffers.", {
      default: false,
    }),
    namespaces: field.commaStrings('Namespaces below the own one whose events are wanted, too; `*` as above.'),
    filter: field.string('Takes some of the events, as in `data_path == "secret/data/app"`.', { default: '' }),
  },
  help: {
    synopsis: 'Tells by a WebSocket what the mounts do, as it happens.',
    description:
      'A subscriber hears of what lies at paths for which he has the capability `subscribe`, with the type in `subscribe_event_types`.',
  },
  headers: ['upgrade'],
  neverWrapped: true,
  read: {
    summary: 'Subscribe to events',
    responses: { 101: { description: 'A WebSocket, on which each message is an event.' } },
    handler: async (events: EventService, fields, context): Promise<Response> => {
      const { request } = context;
      const { token } = coreContext(context);
      if (!token) throw new RequestError('missing-token');
      const { event_type: type, namespaces = [], filter, json } = fields;
      const selection = new Selection(request.namespace, { types: [type], namespaces, filter });
      if (String(request.headers.upgrade).toLowerCase() !== 'websocket')
        throw badRequest('expected a WebSocket: events are sent as they happen');
      const { remoteAddress: address } = request.connection;
      const asker = {
        token,
        address,
        namespace: request.namespace,
        selection,
        reauthorize: () => reauthorize(context),
      };
      const body = await events.subscribe(asker, json ? 'json' : 'message', request.signal);
      const contentType = json ? 'application/json' : 'application/octet-stream';
      return { raw: { status: 101, contentType, body, endless: true } };
    },
  },
});
