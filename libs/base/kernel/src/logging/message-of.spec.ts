import { messageOf } from './message-of.ts';

const failure = (message: string, more: object): Error => Object.assign(new Error(message), more);

it.each([
  [
    failure(
      'unable to verify the first certificate; if the root CA is installed locally, try running Node.js with --use-system-ca',
      { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' },
    ),
    'unable to verify the first certificate: configure the certificate of the CA that issued it',
  ],
  [
    failure("Hostname/IP does not match certificate's altnames: Host: localhost. is not cert's CN: a", {
      code: 'ERR_TLS_CERT_ALTNAME_INVALID',
      host: 'localhost',
      cert: { subjectaltname: 'IP Address:127.0.0.1' },
    }),
    "localhost does not match certificate's altnames: it is valid for IP Address:127.0.0.1",
  ],
  [new AggregateError([new Error('connect ECONNREFUSED ::1:1'), new Error('other')]), 'connect ECONNREFUSED ::1:1'],
  [failure('', { code: 'EPIPE' }), 'EPIPE'],
  ['no error', 'no error'],
])('words %s for an operator', (error, text) => {
  expect(messageOf(error)).toBe(text);
});
