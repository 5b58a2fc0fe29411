import { EC2Client, paginateDescribeInstances } from '@aws-sdk/client-ec2';
import type { Instance } from '@aws-sdk/client-ec2';
import { awsClientConfig } from '@coffer/aws-client/client-config';
import { ambientRegion } from '@coffer/aws-client/region';
import type { InstanceDiscovery, FoundNode } from '@coffer/cluster';
import { assertNever } from '@coffer/kernel';
import { reasonOf } from '@coffer/kernel';

const ASK_MS_MAX = 10_000;
const RETRIES_MAX = 1;
const INSTANCES_AT_ONCE = 200;
/** More are not read: so many nodes are never joined. */
const INSTANCES_MAX = 2000;
const PAGE_BYTES_MAX = 16 << 20;

/**
 * The running EC2 instances that have the tag. Who asks must be allowed `ec2:DescribeInstances`. Without credentials of
 * their own they are those of the environment (variables, shared files, web identity, the role of this instance),
 * looked up anew each time.
 *
 * @throws Error where the API does not answer as expected; it carries no secret
 */
export async function runningInstances(query: InstanceDiscovery): Promise<readonly FoundNode[]> {
  const client = await clientFor(query);
  const places: FoundNode[] = [];
  let seen = 0;
  try {
    const pages = paginateDescribeInstances(
      { client, pageSize: INSTANCES_AT_ONCE },
      {
        Filters: [
          { Name: `tag:${query.tagKey}`, Values: [query.tagValue] },
          { Name: 'instance-state-name', Values: ['running'] },
        ],
      },
      { abortSignal: AbortSignal.timeout(ASK_MS_MAX) },
    );
    for await (const { Reservations: reservations = [] } of pages) {
      const instances = reservations.flatMap(({ Instances: some = [] }) => some);
      places.push(...instances.flatMap((instance) => placesOf(instance, query)));
      seen += instances.length;
      if (seen >= INSTANCES_MAX) break;
    }
  } catch (error) {
    throw explained(error);
  } finally {
    client.destroy();
  }
  return places;
}

async function clientFor({ region: named, endpoint = '', credentials }: InstanceDiscovery): Promise<EC2Client> {
  const region = named ?? (await ambientRegion());
  if (region === undefined)
    throw new Error('no AWS region was found, and this is not an EC2 instance: set region=… or AWS_REGION');
  const access = {
    region,
    endpoint,
    maxRetries: RETRIES_MAX,
    accessKey: credentials?.accessKeyId ?? '',
    secretKey: credentials?.secretAccessKey.reveal() ?? '',
    sessionToken: credentials?.sessionToken?.reveal() ?? '',
  };
  return new EC2Client(awsClientConfig(access, { responseBytesMax: PAGE_BYTES_MAX }));
}

function placesOf(instance: Instance, { addressType }: InstanceDiscovery): readonly FoundNode[] {
  return addressesOf(instance, addressType).flatMap((host) => (host ? [{ host }] : []));
}

function addressesOf(instance: Instance, type: InstanceDiscovery['addressType']): readonly (string | undefined)[] {
  switch (type) {
    case 'private_v4':
      return [instance.PrivateIpAddress];
    case 'public_v4':
      return [instance.PublicIpAddress];
    case 'public_v6':
      return (instance.NetworkInterfaces ?? []).flatMap(({ Ipv6Addresses: addresses = [] }) =>
        addresses.map(({ Ipv6Address: address }) => address),
      );
    default:
      return assertNever(type, 'address type');
  }
}

/**
 * By name and message of the service: who may not do what. Of signatures it quotes what was signed, tokens included.
 */
function explained(error: unknown): Error {
  const { name, $metadata: metadata } = error as {
    readonly name?: string;
    readonly $metadata?: { readonly httpStatusCode?: number };
  };
  const status = metadata?.httpStatusCode;
  if (status === undefined) return new Error(`the EC2 request failed: ${reasonOf(error)}`);
  const said = name?.includes('Signature') ? '' : `: ${reasonOf(error).slice(0, 300)}`;
  return new Error(`EC2 answered ${String(status)} ${name ?? ''}${said}`);
}
