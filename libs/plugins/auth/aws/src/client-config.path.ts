import { awsEndpoint } from '@coffer/aws-client';
import { badRequest, definePath, describeUnscheduledRotation, field, unscheduledRotationFields } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { AwsMount } from './aws-mount.ts';
import { NO_CLIENT_CONFIG, clientConfig } from './client-config.ts';

const HEADER_NAME = /^[\w-]+$/;
const NO_FEDERATION = 'this server issues no plugin identity tokens';
/** Terraform plans a change for each of these that does not read back as it was written. */
const AS_SENT = [
  'endpoint',
  'iam_endpoint',
  'sts_endpoint',
  'role_arn',
  'identity_token_ttl',
  'disable_automated_rotation',
] as const;

export const clientConfigPath = definePath('config/client', {
  fields: {
    access_key: field.string("Access key of the mount; what the server's environment has if not given.", {
      secret: false,
    }),
    secret_key: field.string('Secret key that belongs to it.', { secret: true }),
    endpoint: field.string('Address of EC2, if not that of AWS.'),
    iam_endpoint: field.string('Address of IAM, if not that of AWS.'),
    sts_endpoint: field.string('Address of STS, if not that of AWS.'),
    sts_region: field.string('Region of STS, where its address is set.'),
    use_sts_region_from_client: field.bool('Whether STS is asked in the region that the client has signed for.'),
    iam_server_id_header_value: field.string('What clients must sign in the header X-Vault-AWS-IAM-Server-ID.'),
    allowed_sts_header_values: field.commaStrings('Further X-Amz-… headers that signed requests may have.'),
    max_retries: field.int("How often a request is tried again; as AWS's libraries do it if negative."),
    role_arn: field.string('Role to assume with a plugin identity token.', {
      noEffect: `${NO_FEDERATION}; config/sts names the roles to assume`,
    }),
    identity_token_audience: field.string('Audience of plugin identity tokens.', {
      secret: false,
      rejected: NO_FEDERATION,
    }),
    identity_token_ttl: field.duration('TTL of plugin identity tokens.', { noEffect: NO_FEDERATION }),
    ...unscheduledRotationFields,
  },
  help: { synopsis: 'Says how the mount asks AWS about those who log in, and what their requests must have.' },
  exists: async (_: AwsMount, _fields, { view }) => (await clientConfig.get(view)) !== undefined,
  read: {
    summary: 'The configuration, without the secret key',
    handler: async (_: AwsMount, _fields, { view }): Promise<Response | undefined> => {
      const found = await clientConfig.get(view);
      if (!found) return undefined;
      return {
        data: {
          access_key: found.accessKey,
          endpoint: found.ec2Endpoint,
          iam_endpoint: found.iamEndpoint,
          sts_endpoint: found.stsEndpoint,
          sts_region: found.stsRegion,
          use_sts_region_from_client: found.usesRegionOfClient,
          iam_server_id_header_value: found.serverId,
          allowed_sts_header_values: found.allowedHeaders?.map(asWritten) ?? null,
          max_retries: found.maxRetries,
          role_arn: '',
          identity_token_audience: '',
          identity_token_ttl: 0,
          ...describeUnscheduledRotation(),
          ...found.asSent,
        },
      };
    },
  },
  update: {
    summary: 'Set the configuration; what is not sent stays',
    handler: async (_: AwsMount, sent, { view }): Promise<undefined> => {
      const before = (await clientConfig.get(view)) ?? NO_CLIENT_CONFIG;
      const odd = sent.allowed_sts_header_values?.find((name) => !HEADER_NAME.test(name));
      if (odd !== undefined) throw badRequest(`allowed_sts_header_values: "${odd}" is not the name of a header`);
      const { access_key: accessKey = before.accessKey, secret_key: secretKey = before.secretKey } = sent;
      const asSent = AS_SENT.filter((name) => sent[name] !== undefined).map((name) => [name, sent[name]] as const);
      clientConfig.put(view, {
        accessKey,
        secretKey,
        ec2Endpoint: awsEndpoint('endpoint', sent.endpoint ?? before.ec2Endpoint),
        iamEndpoint: awsEndpoint('iam_endpoint', sent.iam_endpoint ?? before.iamEndpoint),
        stsEndpoint: awsEndpoint('sts_endpoint', sent.sts_endpoint ?? before.stsEndpoint),
        stsRegion: sent.sts_region ?? before.stsRegion,
        maxRetries: sent.max_retries ?? before.maxRetries,
        usesRegionOfClient: sent.use_sts_region_from_client ?? before.usesRegionOfClient,
        serverId: sent.iam_server_id_header_value ?? before.serverId,
        allowedHeaders: sent.allowed_sts_header_values?.map((name) => name.toLowerCase()) ?? before.allowedHeaders,
        asSent: { ...before.asSent, ...Object.fromEntries(asSent) },
      });
    },
  },
  delete: {
    summary: 'Remove the configuration',
    handler: (_: AwsMount, _fields, { view }): undefined => {
      clientConfig.delete(view);
    },
  },
});

/** `x-amz-user-agent` → `X-Amz-User-Agent`. */
const asWritten = (name: string): string => name.replaceAll(/(^|-)[a-z]/g, (begin) => begin.toUpperCase());
