import { coreContext, reauthorize } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { RequestError, badRequest, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { EventService } from './event-service.ts';
import { Selection } from './selection.ts';

/** `sys/events/subscribe/:event_type`. */
export const subscribePath = defineCorePath('events/subscribe/:event_type+', {
  fields: {
    event_type: field.name('Event type, with `*` as a wildcard: `kv-v2/data-write`, `kv*`.'),
    json: field.bool('Send events as CloudEvents JSON instead of Protocol Buffers.', {
      default: false,
    }),
    namespaces: field.commaStrings('Child namespaces whose events to include, with `*` as a wildcard.'),
    filter: field.string('Filter expression, such as `data_path == "secret/data/app"`.', { default: '' }),
  },
  help: {
    synopsis: 'Streams events over a WebSocket.',
    description:
      'A subscriber receives events for paths on which it has the `subscribe` capability, if ' +
      '`subscribe_event_types` allows the type.',
  },
  headers: ['upgrade'],
  neverWrapped: true,
  rootNamespaceOnly: false,
  checksOtherPaths: true,
  read: {
    summary: 'Subscribe to events',
    responses: { 101: { description: 'A WebSocket, on which each message is an event.' } },
    handler: async (events: EventService, fields, context): Promise<Response> => {
      const { request } = context;
      const { token, principal } = coreContext(context);
      if (!token) throw new RequestError('missing-token');
      const { event_type: type, namespaces = [], filter, json } = fields;
      const selection = new Selection(request.namespace, { types: [type], namespaces, filter });
      if (String(request.headers.upgrade).toLowerCase() !== 'websocket')
        throw badRequest('this endpoint requires a WebSocket connection');
      const { remoteAddress: address } = request.connection;
      const asker = {
        token,
        entityId: principal?.entity.id,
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
