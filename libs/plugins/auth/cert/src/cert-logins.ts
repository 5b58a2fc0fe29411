import { httpClient } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import type { MountContext } from '@coffer/sdk';
import { OcspClient } from './ocsp.ts';
import { Revocations } from './revocations.ts';

/** Lists of public authorities have some megabytes. */
const LIST_BYTES_MAX = 32 * 1024 * 1024;

/** A mount of the method: what its paths share. */
export class CertLogins {
  readonly mount: MountContext;
  /** For revocation lists and OCSP. Retries are those of `ocsp_max_retries`, and of the next CRL refresh. */
  readonly http: HttpClient = httpClient({ answerBytesMax: LIST_BYTES_MAX, retriesMax: 0 });
  readonly ocsp: OcspClient;
  readonly revocations: Revocations;

  constructor(mount: MountContext) {
    this.mount = mount;
    this.revocations = new Revocations(mount.view);
    this.ocsp = new OcspClient(this.http, mount.log);
  }
}
