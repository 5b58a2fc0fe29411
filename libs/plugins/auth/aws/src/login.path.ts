import { badRequest, definePath, field, returns } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { loginByDocument } from './ec2-login.ts';
import { loginBySignature } from './iam-login.ts';

export const loginPath = definePath('login', {
  fields: {
    role: field.lowerCaseString('Name of the role. Defaults to the name of the IAM principal, or to the AMI ID.'),
    iam_http_request_method: field.string("Method of the signed request: 'POST'."),
    iam_request_url: field.string('URL of the signed request, base64-encoded.'),
    iam_request_body: field.string('Body of the signed request, in base64.'),
    iam_request_headers: field.any('Headers of the signed request: an object, or base64-encoded JSON.', {
      secret: true,
    }),
    identity: field.string('Identity document of the instance, in base64.'),
    signature: field.string('RSA signature of the identity document, base64-encoded.', { secret: true }),
    pkcs7: field.string('PKCS#7 signature that contains the identity document, base64-encoded.', { secret: true }),
    nonce: field.string(
      'Client nonce from the first login of the instance. An empty value disables reauthentication.',
      {
        secret: true,
      },
    ),
  },
  help: {
    synopsis: 'Authenticates with a signed STS request or an EC2 instance identity document.',
  },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: (aws: AwsMount, sent, context) => {
      const { identity, signature, pkcs7 } = sent;
      const signed = {
        method: sent.iam_http_request_method,
        url: sent.iam_request_url,
        body: sent.iam_request_body,
        headers: sent.iam_request_headers,
      };
      const isDocument = [identity, signature, pkcs7].some((each) => each !== undefined);
      const isSigned = Object.values(signed).some((each) => each !== undefined);
      if (isDocument && isSigned) throw badRequest('supplied auth values for both ec2 and iam auth types');
      if (isDocument) return loginByDocument(aws, sent.role, { identity, signature, pkcs7 }, sent.nonce, context);
      if (isSigned) return loginBySignature(aws, sent.role, signed, context);
      throw badRequest("didn't supply required authentication values");
    },
  },
});
