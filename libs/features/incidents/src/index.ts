export * from './incidents.part.ts';
export type { IncidentService } from './incident-service.ts';
