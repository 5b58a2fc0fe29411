import { credentialsFor } from './snapshot-credentials.ts';

const place = { bucket: 'b', region: 'us-east-1', endpoint: 'https://s3.example.com', disableTls: false };
const keys = { accessKeyId: 'AK', secretAccessKey: 'SK', sessionToken: 'ST' };
const nothing = { accessKeyId: undefined, secretAccessKey: undefined, sessionToken: undefined };

describe('credentials of snapshots', () => {
  it('stay where the place does', () => {
    expect(credentialsFor(place, { ...place, ...keys }, nothing)).toEqual(keys);
  });

  it.each([{ endpoint: 'evil.example.com' }, { bucket: 'c' }, { region: 'x' }, { disableTls: true }])(
    'are asked for anew with %j, and nothing that was stored goes there',
    (change) => {
      const elsewhere = { ...place, ...change };
      const before = { ...place, ...keys };
      expect(() => credentialsFor(elsewhere, before, nothing)).toThrow(
        'aws_secret_access_key with aws_access_key_id must be sent again',
      );
      const sent = { ...nothing, accessKeyId: 'A2', secretAccessKey: 'S2' };
      expect(credentialsFor(elsewhere, before, sent)).toEqual({
        accessKeyId: 'A2',
        secretAccessKey: 'S2',
        sessionToken: '',
      });
    },
  );

  it('of the node itself go to S3 alone', () => {
    for (const endpoint of ['', 's3.eu-west-1.amazonaws.com', 'https://vpce-1-2.s3.us-east-1.vpce.amazonaws.com'])
      expect(credentialsFor({ ...place, endpoint }, undefined, nothing).accessKeyId).toBe('');
    for (const endpoint of [
      'evil.example.com',
      'x.execute-api.us-east-1.amazonaws.com',
      's3.amazonaws.com.evil.org',
      'a b',
    ])
      expect(() => credentialsFor({ ...place, endpoint }, undefined, nothing)).toThrow(
        /aws_access_key_id|aws_s3_endpoint/,
      );
  });
});
