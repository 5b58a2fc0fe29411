import { awsEndpoint, deleteAccessKey, replaceOwnKey } from '@coffer/aws-client';
import {
  badRequest,
  definePath,
  defineTask,
  describeUnscheduledRotation,
  field,
  unscheduledRotationFields,
} from '@coffer/sdk';
import type { FieldValues, Response } from '@coffer/sdk';
import { makingKey } from './access-key.ts';
import type { Aws } from './aws.ts';
import { NO_ROOT, root } from './root.ts';
import type { Root } from './root.ts';
import { DEFAULT_TEMPLATE, nameBy } from './user-name.ts';

const NO_IDENTITY_TOKENS = 'workload identity federation is not available';

const rootFields = {
  access_key: field.string("Access key of the mount; what the server's environment has if not given.", {
    secret: false,
  }),
  secret_key: field.string('Secret key that belongs to it.', { secret: true }),
  region: field.string('Region of the requests.'),
  iam_endpoint: field.string('Address of IAM, if not that of AWS.'),
  sts_endpoint: field.string('Address of STS, if not that of AWS.'),
  sts_region: field.string('Region of STS, if another one.'),
  sts_fallback_endpoints: field.commaStrings('Addresses of STS to try in order if sts_endpoint does not respond.', {
    itemsMax: 50,
  }),
  sts_fallback_regions: field.commaStrings('The region of each fallback endpoint.', { itemsMax: 50 }),
  max_retries: field.int("How often a request is tried again; as AWS's libraries do it if negative."),
  role_arn: field.string('ARN of a role that the mount assumes before it does anything.'),
  username_template: field.string('Template for the names of users and sessions.'),
  identity_token_audience: field.string('Audience of plugin identity tokens.', {
    rejected: NO_IDENTITY_TOKENS,
    secret: false,
  }),
  identity_token_ttl: field.duration('TTL of plugin identity tokens.', { noEffect: NO_IDENTITY_TOKENS, secret: false }),
  ...unscheduledRotationFields,
};

export const rootPath = definePath('config/root', {
  fields: rootFields,
  help: { synopsis: "Says how the mount gets into AWS: by a user who may make others, or by the server's own role." },
  read: {
    summary: 'The configuration, without the secret key',
    handler: async (_: Aws, _fields, { view }): Promise<Response | undefined> => {
      const found = await root.get(view);
      if (!found) return undefined;
      return {
        data: {
          access_key: found.accessKey,
          region: found.region,
          iam_endpoint: found.iamEndpoint,
          sts_endpoint: found.stsEndpoint,
          sts_region: found.stsRegion,
          max_retries: found.maxRetries,
          role_arn: found.roleArn,
          username_template: found.usernameTemplate || DEFAULT_TEMPLATE,
          sts_fallback_endpoints: found.stsFallbackEndpoints ?? [],
          sts_fallback_regions: found.stsFallbackRegions ?? [],
          identity_token_audience: '',
          identity_token_ttl: found.identityTokenTtlSeconds ?? 0,
          ...describeUnscheduledRotation(found.rotationIsDisabled),
        },
      };
    },
  },
  update: {
    summary: 'Change the configuration; omitted fields keep their values, except username_template',
    handler: async ({ mount }: Aws, sent, { view, warn }): Promise<undefined> => {
      const after = rootOf(sent, (await root.get(view)) ?? NO_ROOT);
      checkEndpoints(after);
      if (after.usernameTemplate !== '')
        nameBy(after.usernameTemplate, { Type: 'IAM', DisplayName: '', PolicyName: '' }, mount);
      if (after.accessKey !== '' && after.secretKey === '') warn('secret_key is not set: AWS will reject access_key');
      if (after.accessKey === '' && after.secretKey !== '') warn('secret_key has no effect without access_key');
      root.put(view, after);
    },
  },
});

function rootOf(sent: FieldValues<typeof rootFields>, before: Root): Root {
  return {
    accessKey: sent.access_key ?? before.accessKey,
    // Terraform removes the credentials by an empty access_key alone.
    secretKey: sent.secret_key ?? (sent.access_key === '' ? '' : before.secretKey),
    region: sent.region ?? before.region,
    iamEndpoint: sent.iam_endpoint ?? before.iamEndpoint,
    stsEndpoint: sent.sts_endpoint ?? before.stsEndpoint,
    stsRegion: sent.sts_region ?? before.stsRegion,
    stsFallbackEndpoints: sent.sts_fallback_endpoints ?? before.stsFallbackEndpoints ?? [],
    stsFallbackRegions: sent.sts_fallback_regions ?? before.stsFallbackRegions ?? [],
    maxRetries: sent.max_retries ?? before.maxRetries,
    roleArn: sent.role_arn ?? before.roleArn,
    usernameTemplate: sent.username_template ?? '',
    identityTokenTtlSeconds: sent.identity_token_ttl ?? before.identityTokenTtlSeconds ?? 0,
    rotationIsDisabled: sent.disable_automated_rotation ?? before.rotationIsDisabled ?? false,
  };
}

/** @throws RequestError */
function checkEndpoints({ iamEndpoint, stsEndpoint, stsFallbackEndpoints = [], stsFallbackRegions = [] }: Root): void {
  awsEndpoint('iam_endpoint', iamEndpoint);
  awsEndpoint('sts_endpoint', stsEndpoint);
  for (const endpoint of stsFallbackEndpoints) awsEndpoint('sts_fallback_endpoints', endpoint);
  if (stsFallbackEndpoints.length !== stsFallbackRegions.length)
    throw badRequest('sts_fallback_endpoints and sts_fallback_regions must be the same length');
}

/** Removes the former key of the mount, by the new one: AWS may take a while to know it. */
export const removingFormerKey = defineTask('former-key', {
  run: async (aws: Aws, name: string, { signal }) => {
    const [id = '', username = ''] = name.split('/');
    // An operator may have configured it again meanwhile.
    if ((await root.get(aws.mount.view))?.accessKey !== id) await deleteAccessKey(aws, username, id, signal);
  },
});

export const rotateRootPath = definePath('config/rotate-root', {
  fields: {},
  help: { synopsis: 'Gives the mount another access key, whose secret nobody sees.' },
  update: {
    summary: 'Replace the access key',
    handler: async (aws: Aws, _fields, context): Promise<Response> => {
      const { view, nowMs } = context;
      const before = (await root.get(view)) ?? NO_ROOT;
      if (before.accessKey === '')
        throw badRequest('Cannot call config/rotate-root when either access_key or secret_key is empty');
      const { username, key, formerId } = await context.outside(makingKey, (begin, signal) =>
        replaceOwnKey(aws, before.accessKey, begin, signal),
      );
      if (formerId !== before.accessKey)
        throw badRequest('config/root has got another access_key meanwhile, which stays');
      root.put(view, { ...before, ...key });
      await removingFormerKey.at(aws.mount, view, `${before.accessKey}/${username}`, nowMs);
      return { data: { access_key: key.accessKey } };
    },
  },
});
