import { createHash } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import { RequestError, definePath, singleton, basicPair } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { toRenewWithin } from './ending.ts';
import type { Ending } from './ending.ts';
import { writeCalendar } from './icalendar.ts';
import type { CalendarEvent } from './icalendar.ts';
import { fromSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';

/** The hash of the password by which programs subscribe. */
const subscription = singleton<{ readonly passwordHash: string }>('config/calendar');

const PASSWORD_LENGTH = 32;
const WITHIN_MS = 400 * 86_400_000;

const hashOf = (password: string): string => createHash('sha256').update(password).digest('base64');

export const calendarConfigPath = definePath('config/calendar', {
  fields: {},
  help: {
    synopsis: 'Lets calendars subscribe to what ends.',
    description: 'They ask for `calendar` with any name and the password that this path gives out, and need no token.',
  },
  secretAnswer: true,
  read: {
    summary: 'Whether there is a password',
    handler: async (_: Pki, _fields, { view }): Promise<Response> => ({
      data: { enabled: (await subscription.get(view)) !== undefined },
    }),
  },
  update: {
    summary: 'Make a password, which is shown once; a former one is good no more',
    handler: ({ mount }: Pki, _fields, { view }): Response => {
      const password = mount.random.base62(PASSWORD_LENGTH);
      subscription.put(view, { passwordHash: hashOf(password) });
      return { data: { password } };
    },
  },
  delete: {
    summary: 'Let no calendar subscribe any more',
    handler: (_: Pki, _fields, { view }): undefined => {
      subscription.delete(view);
    },
  },
});

/** The name may be any. */
function passwordIn(header: unknown): string {
  const pair = basicPair(header) ?? '';
  return pair.slice(pair.indexOf(':') + 1);
}

/** A password stands in a header, which no log has; in an address it would be in many. */
export const calendarPath = definePath('calendar', {
  fields: {},
  help: { synopsis: 'A calendar (iCalendar, RFC 5545) of when certificates end.' },
  unauthenticated: true,
  headers: ['authorization'],
  read: {
    summary: 'The calendar',
    handler: async (_: Pki, _fields, { view, nowMs, request }): Promise<Response> => {
      const { passwordHash } = (await subscription.get(view)) ?? {};
      const given = hashOf(passwordIn(request.headers.authorization));
      if (passwordHash === undefined || !equalInConstantTime(passwordHash, given)) throw wrongPassword();
      const { found } = await toRenewWithin(view, nowMs, nowMs + WITHIN_MS);
      const body = writeCalendar('Certificates', found.map(eventOf), nowMs);
      return { raw: { status: 200, contentType: 'text/calendar; charset=utf-8', body } };
    },
  },
});

/** What a wrong password gets, and any where no calendar may subscribe. */
const wrongPassword = (): RequestError =>
  new RequestError('permission-denied', undefined, {
    raw: {
      status: 401,
      contentType: 'text/plain; charset=utf-8',
      headers: { 'www-authenticate': 'Basic realm="calendar", charset="UTF-8"' },
      body: 'expected the password that config/calendar gives out',
    },
  });

const eventOf = ({ key, notAfterMs, overview }: Ending): CalendarEvent => {
  const { common_name: commonName, dns_names: names, issuer } = overview;
  const serial = fromSerialKey(key);
  return {
    id: `${key}@certificates.coffer`,
    atMs: notAfterMs,
    summary: `Certificate of ${commonName || names?.[0] || serial} ends`,
    description: `Number ${serial}, issued by ${issuer}`,
  };
};
