import { NO_CLIENT_CONFIG } from './client-config.ts';
import { readSignedRequest } from './signed-request.ts';
import type { SignedRequest } from './signed-request.ts';

const SERVER_ID = 'x-vault-aws-iam-server-id';
const CREDENTIAL = 'Credential=AKIAIOSFODNN7EXAMPLE/20260101/eu-west-1/sts/aws4_request';
const base64 = (text: string): string => Buffer.from(text).toString('base64');

const readWith = (authorization: unknown, serverId = ''): SignedRequest =>
  readSignedRequest(
    {
      method: 'POST',
      url: base64('https://sts.amazonaws.com/'),
      body: base64('Action=GetCallerIdentity&Version=2011-06-15'),
      headers: { Authorization: authorization, 'X-Amz-Date': 'now', 'X-Vault-AWS-IAM-Server-ID': 'here' },
    },
    { ...NO_CLIENT_CONFIG, serverId },
  );

it('finds the region of a signature, and sends the headers that it covers', () => {
  for (const apart of [', ', ',']) {
    const authorization = `AWS4-HMAC-SHA256 ${CREDENTIAL}${apart}SignedHeaders=host;${SERVER_ID}${apart}Signature=ab`;
    const { region, headers } = readWith(authorization, 'here');
    expect([region, headers]).toEqual(['eu-west-1', { authorization, [SERVER_ID]: 'here' }]);
  }
});

it.each([
  `AWS4-HMAC-SHA256 X-SignedHeaders=host;${SERVER_ID}, ${CREDENTIAL}, SignedHeaders=host, Signature=ab`,
  `AWS4-HMAC-SHA256 SignedHeaders=${SERVER_ID}, ${CREDENTIAL}, SignedHeaders=host, Signature=ab`,
  `AWS4-HMAC-SHA256 ${CREDENTIAL}, SignedHeaders=host, Signature=ab, SignedHeaders=${SERVER_ID}`,
  `AWS4-HMAC-SHA256 ${CREDENTIAL}, SignedHeaders=host, Signature=ab`,
])('takes no id of the server that the signature does not cover: %s', (authorization) => {
  expect(() => readWith(authorization, 'here')).toThrow("vault header wasn't signed");
});

it('refuses a header that is no text', () => {
  expect(() => readWith([{ toString: 1 }])).toThrow('expected an object of headers');
});

it('rejects a long header before it looks for a signature', () => {
  expect(() => readWith('Credential='.repeat(5700))).toThrow('Authorization has more than 2048 characters');
});
