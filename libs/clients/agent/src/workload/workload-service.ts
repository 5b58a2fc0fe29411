import { fromJSON } from '@grpc/proto-loader';
import type { ServiceDefinition, UntypedServiceImplementation, handleServerStreamingCall } from '@grpc/grpc-js';
import type { handleUnaryCall } from '@grpc/grpc-js';

const text = (id: number) => ({ type: 'string', id });
const bytes = (id: number) => ({ type: 'bytes', id });
const byName = (type: string, id: number) => ({ keyType: 'string', type, id });
const listOf = (type: string, id: number) => ({ rule: 'repeated', type, id }) as const;
const stream = (name: string) => ({ ...call(name), responseStream: true });
const call = (name: string) => ({ requestType: `${name}Request`, responseType: `${name}Response`, comment: '' });

/** `workload.proto` of SPIFFE. Only the numbers travel; names are as they are used here. */
const PACKAGE = fromJSON(
  {
    nested: {
      SpiffeWorkloadAPI: {
        methods: {
          FetchX509SVID: stream('X509SVID'),
          FetchX509Bundles: stream('X509Bundles'),
          FetchJWTSVID: call('JWTSVID'),
          FetchJWTBundles: stream('JWTBundles'),
          ValidateJWTSVID: call('ValidateJWTSVID'),
        },
      },
      X509SVIDRequest: { fields: {} },
      X509SVIDResponse: {
        fields: { svids: listOf('X509SVID', 1), crl: listOf('bytes', 2), federatedBundles: byName('bytes', 3) },
      },
      X509SVID: { fields: { spiffeId: text(1), x509Svid: bytes(2), x509SvidKey: bytes(3), bundle: bytes(4) } },
      X509BundlesRequest: { fields: {} },
      X509BundlesResponse: { fields: { crl: listOf('bytes', 1), bundles: byName('bytes', 2) } },
      JWTSVIDRequest: { fields: { audience: listOf('string', 1), spiffeId: text(2) } },
      JWTSVIDResponse: { fields: { svids: listOf('JWTSVID', 1) } },
      JWTSVID: { fields: { spiffeId: text(1), svid: text(2) } },
      JWTBundlesRequest: { fields: {} },
      JWTBundlesResponse: { fields: { bundles: byName('bytes', 1) } },
      ValidateJWTSVIDRequest: { fields: { audience: text(1), svid: text(2) } },
      ValidateJWTSVIDResponse: { fields: { spiffeId: text(1), claims: { type: 'Struct', id: 2 } } },
      // google/protobuf/struct.proto
      Struct: { fields: { fields: byName('Value', 1) } },
      Value: {
        oneofs: {
          kind: { oneof: ['nullValue', 'numberValue', 'stringValue', 'boolValue', 'structValue', 'listValue'] },
        },
        fields: {
          nullValue: { type: 'int32', id: 1 },
          numberValue: { type: 'double', id: 2 },
          stringValue: text(3),
          boolValue: { type: 'bool', id: 4 },
          structValue: { type: 'Struct', id: 5 },
          listValue: { type: 'ListValue', id: 6 },
        },
      },
      ListValue: { fields: { values: listOf('Value', 1) } },
    },
  },
  { defaults: true },
);

export const WORKLOAD_SERVICE = PACKAGE.SpiffeWorkloadAPI as ServiceDefinition;

/** A certificate with its key, all in DER; several certificates stand one after the other. */
export interface X509Svid {
  readonly spiffeId: string;
  readonly x509Svid: Buffer;
  readonly x509SvidKey: Buffer;
  readonly bundle: Buffer;
}

export interface Bundles {
  /** By the trust domain, with `spiffe://`. */
  readonly bundles: Readonly<Record<string, Buffer>>;
}

export interface WorkloadMethods extends UntypedServiceImplementation {
  readonly FetchX509SVID: handleServerStreamingCall<unknown, { readonly svids: readonly X509Svid[] }>;
  readonly FetchX509Bundles: handleServerStreamingCall<unknown, Bundles>;
  readonly FetchJWTSVID: handleUnaryCall<
    { readonly audience: readonly string[]; readonly spiffeId: string },
    { readonly svids: readonly { readonly spiffeId: string; readonly svid: string }[] }
  >;
  readonly FetchJWTBundles: handleServerStreamingCall<unknown, Bundles>;
  readonly ValidateJWTSVID: handleUnaryCall<
    { readonly audience: string; readonly svid: string },
    { readonly spiffeId: string; readonly claims: object }
  >;
}

/** JSON as `google.protobuf.Struct`. */
export const structOf = (members: Readonly<Record<string, unknown>>): object => ({
  fields: Object.fromEntries(Object.entries(members).map(([name, value]) => [name, valueOf(value)])),
});

function valueOf(value: unknown): object {
  if (typeof value === 'string') return { stringValue: value };
  if (typeof value === 'number') return { numberValue: value };
  if (typeof value === 'boolean') return { boolValue: value };
  if (Array.isArray(value)) return { listValue: { values: value.map(valueOf) } };
  if (typeof value === 'object' && value !== null) return { structValue: structOf(value as Record<string, unknown>) };
  return { nullValue: 0 };
}
