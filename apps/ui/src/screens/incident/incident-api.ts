import type { Requests } from '../../api/requests.ts';

/** A policy grants `sudo` on each. */
export const REPORT = 'sys/incidents/report';
export const RESPOND = 'sys/incidents/respond';
export const EXPOSED = 'sys/incidents/exposed';

/** The subject and period of a report. It may hold a token: keep it out of addresses and query keys. */
export type IncidentQuery = Pick<
  Requests['POST sys/incidents/report'],
  'token' | 'accessor' | 'entity_id' | 'start_time' | 'end_time'
>;

export interface Result {
  readonly status: string;
  /** With the status `failed`. */
  readonly error?: string;
}

export interface Located {
  /** The whole path of the namespace; '' for the root. */
  readonly namespace: string;
  readonly path: string;
}

export interface IncidentReport {
  readonly generated_time: string;
  readonly device: string;
  readonly complete: boolean;
  /** Absent, like `credentials`, while the active node is of an older release. */
  readonly still_exposed?: readonly (Located & {
    readonly type: string;
    readonly id: string;
    readonly status: string;
    readonly remedy: string;
    readonly operation?: string;
  })[];
  readonly credentials?: readonly (Result & Located & { readonly type: string; readonly id: string })[];
  readonly warnings: readonly string[];
  readonly nodes: readonly {
    readonly node_id: string;
    readonly responded: boolean;
    readonly start_time: string | null;
    readonly end_time: string | null;
  }[];
  readonly tokens: readonly (Result & {
    readonly label: string;
    readonly parent: string;
    readonly type: string;
    readonly display_name: string;
    readonly issue_time: string | null;
  })[];
  readonly leases: readonly (Result & {
    readonly namespace: string;
    readonly lease_id: string;
    readonly token_label: string;
  })[];
  readonly static_roles: readonly (Result & Located & { readonly read_time: string })[];
  readonly secrets: readonly (Result & Located & { readonly read_time: string })[];
  readonly requests: readonly (Located & {
    readonly time: string;
    readonly node_id: string;
    readonly token_label: string;
    readonly operation: string;
    readonly outcome: 'fine' | 'refused' | 'failed';
    readonly remote_address: string;
  })[];
}

declare module '../../api/ask.ts' {
  interface Answers {
    'POST sys/incidents/report': { readonly data: IncidentReport };
    'POST sys/incidents/respond': { readonly data: IncidentReport };
    'LIST sys/incidents/exposed': {
      readonly data: {
        readonly keys: readonly string[];
        readonly key_info: Readonly<Record<string, { readonly read_time: string }>>;
      };
    };
    'DELETE sys/incidents/exposed/{path}': undefined;
    'GET sys/incidents/exposed/{path}': { readonly data: { readonly exposed: boolean; readonly read_time?: string } };
  }
}
