import { checkSecret, newSecret, signatureHeaders } from './signature.ts';

describe('signatureHeaders', () => {
  it('signs as the specification’s example', () => {
    const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw';
    const body = Buffer.from('{"test": 2432232314}');
    expect(signatureHeaders(secret, 'msg_p5jXN8AQM9LWM0D4loKWxJek', 1_614_265_330_999, body)).toEqual({
      'webhook-id': 'msg_p5jXN8AQM9LWM0D4loKWxJek',
      'webhook-timestamp': '1614265330',
      'webhook-signature': 'v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=',
    });
  });
});

describe('checkSecret', () => {
  it('takes what is made', () => {
    expect(() => checkSecret(newSecret({ bytes: (count) => new Uint8Array(count).fill(7) }))).not.toThrow();
  });

  it.each([
    '',
    'whsec_',
    'whsec_c2hvcnQ=',
    'MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw',
    'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaS!',
  ])('refuses %j', (secret) => {
    expect(() => checkSecret(secret)).toThrow('secret: expected "whsec_" and 24 to 64 bytes in base64');
  });
});
