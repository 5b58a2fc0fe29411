import { dismissWarnings } from '../api/site-warnings.ts';
import type { Data } from '@coffer/api-types';
import { ApiError } from '../api/api-error.ts';
import { encodePath } from '../api/call.ts';
import type { Values } from './layouts/object-kind.ts';
import { send, sendForData } from './stored-object.ts';
import type { Reply } from './stored-object.ts';

/** What the completed steps of a plan have produced. */
export interface Made {
  csr?: string;
  keyId?: string;
  /** The intermediate's certificate, and its chain. */
  bundle?: string;
  issuerId?: string;
}

/** One step of a change that takes several requests. After a failure, a plan resumes at the step that failed. */
export interface PlanStep {
  readonly title: string;
  /** The inputs that cannot be changed once it is done. */
  readonly uses: readonly string[];
  /** The capabilities it needs: `update` on these. */
  readonly paths: readonly string[];
  /** @returns the server's warnings @throws ApiError */
  readonly run: (made: Made) => Promise<readonly string[]>;
}

export interface Intermediate {
  readonly mount: string;
  readonly commonName: string;
  readonly ttl: string;
  readonly keyType: string;
  /** More fields of `sign-intermediate`. */
  readonly constraints: Values;
}

const write = async (path: string, body: Values): Promise<readonly string[]> =>
  (await send('POST', path, body)).warnings ?? [];

/** Omits the warnings of what a plan intends: an issuing CA signs no CAs, and a root needs no issuer or CRL URLs. */
function unexpected({ warnings, details = [] }: Reply<unknown>): readonly string[] {
  const intended = details.filter(({ type }) => type === 'path-length-zero' || type === 'root-omits-urls');
  dismissWarnings(intended.map(({ warning }) => warning));
  return (warnings ?? []).filter((text) => !intended.some(({ warning }) => warning === text));
}

export function enableStep(mount: string, ttl: string, uses: readonly string[]): PlanStep {
  const path = `sys/mounts/${mount.slice(0, -1)}`;
  const run = (): Promise<readonly string[]> => write(path, { type: 'pki', config: { max_lease_ttl: ttl } });
  return { title: `Enable a PKI engine at ${mount}`, uses, paths: [path], run };
}

/** Each issuer gets URLs of its own, so that they stay right after a rotation. @param api such as `https://…/v1/` */
export const urlsStep = (mount: string, api: string): PlanStep => ({
  title: `Set the issuer, CRL and OCSP URLs of ${mount}`,
  uses: ['address'],
  paths: [`${mount}config/cluster`, `${mount}config/urls`],
  run: async () => {
    const url = api + encodePath(mount.slice(0, -1));
    const warnings = await write(`${mount}config/cluster`, { path: url, aia_path: url });
    const more = await write(`${mount}config/urls`, {
      enable_templating: true,
      issuing_certificates: ['{{cluster_aia_path}}/issuer/{{issuer_id}}/der'],
      crl_distribution_points: ['{{cluster_aia_path}}/issuer/{{issuer_id}}/crl/der'],
      ocsp_servers: ['{{cluster_aia_path}}/ocsp'],
    });
    return [...warnings, ...more];
  },
});

export function rootStep({ mount, commonName, ttl, keyType }: Omit<Intermediate, 'constraints'>): PlanStep {
  const path = `${mount}root/generate/internal`;
  const run = async (): Promise<readonly string[]> =>
    unexpected(
      await send('POST', path, { common_name: commonName, ttl, key_type: keyType, exclude_cn_from_sans: true }),
    );
  return { title: `Generate the root CA in ${mount}`, uses: ['rootName', 'keyType'], paths: [path], run };
}

export function csrStep({ mount, commonName, keyType }: Intermediate): PlanStep {
  const path = `${mount}intermediate/generate/internal`;
  const run = async (made: Made): Promise<readonly string[]> => {
    const body = { common_name: commonName, key_type: keyType, exclude_cn_from_sans: true };
    const { data, warnings } = await send<Data<'POST {pki}/intermediate/generate/{exported}'>>('POST', path, body);
    if (!data) throw new ApiError(500, `${path} returned no CSR`);
    Object.assign(made, { csr: data.csr, keyId: data.key_id });
    return warnings ?? [];
  };
  return { title: `Generate a key and a CSR in ${mount}`, uses: ['name', 'keyType'], paths: [path], run };
}

export function signStep({ commonName, ttl, constraints }: Intermediate, signer: string): PlanStep {
  const path = `${signer}root/sign-intermediate`;
  const run = async (made: Made): Promise<readonly string[]> => {
    const body = { csr: made.csr, common_name: commonName, ttl, exclude_cn_from_sans: true, ...constraints };
    const { data, ...reply } = await send<Data<'POST {pki}/root/sign-intermediate'>>('POST', path, body);
    if (!data) throw new ApiError(500, `${path} returned no certificate`);
    made.bundle = [...new Set([data.certificate, ...(data.ca_chain ?? [])])].join('\n');
    return unexpected(reply);
  };
  const uses = ['signer', 'ttl', 'domains', ...Object.keys(constraints)];
  return { title: `Sign the CSR with the default issuer of ${signer}`, uses, paths: [path], run };
}

/** @param pasted the certificate, where an external CA has signed the CSR */
export function importStep(mount: string, pasted?: string): PlanStep {
  const path = `${mount}intermediate/set-signed`;
  const run = async (made: Made): Promise<readonly string[]> => {
    const certificate = pasted ?? made.bundle;
    const { data, warnings } = await send<Data<'POST {pki}/intermediate/set-signed'>>('POST', path, { certificate });
    const [issuerId] = Object.entries(data?.mapping ?? {}).find(([, keyId]) => keyId === made.keyId) ?? [];
    if (issuerId === undefined)
      throw new ApiError(400, 'The certificate was imported, but it is not the one for this CSR. Paste that one');
    made.issuerId = issuerId;
    return warnings ?? [];
  };
  return { title: `Import the certificate into ${mount}`, uses: [], paths: [path], run };
}

export function defaultIssuerStep(mount: string): PlanStep {
  const path = `${mount}config/issuers`;
  const run = async (made: Made): Promise<readonly string[]> =>
    write(path, { ...(await sendForData<Values>('GET', path)), default: made.issuerId });
  return { title: `Make it the default issuer of ${mount}`, uses: [], paths: [path], run };
}
