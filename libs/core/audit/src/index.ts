export * from './audit-records.ts';
export * from './audit-service.ts';
export * from './audit.path.ts';
export * from './audit.part.ts';
export * from './incident/incidents.part.ts';
export * from './search/log-search.part.ts';
export type { LogSearch } from './search/log-search.ts';
export type { IncidentService } from './incident/incident-service.ts';
