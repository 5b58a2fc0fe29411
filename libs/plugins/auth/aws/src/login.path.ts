import { badRequest, definePath, field } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { loginByDocument } from './ec2-login.ts';
import { loginBySignature } from './iam-login.ts';

export const loginPath = definePath('login', {
  fields: {
    role: field.lowerCaseString('Name of the role; that of the user, role or image of AWS if left out.'),
    iam_http_request_method: field.string("Method of the signed request: 'POST'."),
    iam_request_url: field.string('Address of the signed request, in base64.'),
    iam_request_body: field.string('Body of the signed request, in base64.'),
    iam_request_headers: field.any('Headers of the signed request: an object, or one in JSON and base64.', {
      secret: true,
    }),
    identity: field.string('Identity document of the instance, in base64.'),
    signature: field.string("AWS's signature of the document, in base64.", { secret: true }),
    pkcs7: field.string('The document within a signature, in base64.', { secret: true }),
    nonce: field.string('What the instance got or chose at its first login; empty if it wants no further token.', {
      secret: true,
    }),
  },
  help: {
    synopsis: 'Logs in with a signed request to STS, or with the identity document of an instance.',
  },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    handler: (aws: AwsMount, sent, context): Promise<Response> => {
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
