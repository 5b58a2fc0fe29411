import type { Requests } from '../../api/requests.ts';
import type { Data } from '@coffer/api-types';

/** A policy grants `sudo` on each. */
export const REPORT = 'sys/incidents/report';
export const RESPOND = 'sys/incidents/respond';
export const EXPOSED = 'sys/incidents/exposed';

/** The subject and period of a report. It may hold a token or a password: keep it out of addresses and query keys. */
export type IncidentQuery = Pick<
  Requests['POST sys/incidents/report'],
  'token' | 'accessor' | 'entity_id' | 'value' | 'start_time' | 'end_time'
>;

export type Result = Pick<IncidentReport['tokens'][number], 'status' | 'error'>;

export type Located = Pick<IncidentReport['secrets'][number], 'namespace' | 'path'>;

export type IncidentReport = Data<'POST sys/incidents/report'>;
