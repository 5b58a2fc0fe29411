export * from './compare.ts';
export { variableProblem, variableText } from './env-writers.ts';
export * from './exact-json.ts';
export * from './export-file.ts';
export * from './github-masks.ts';
export * from './import-error.ts';
export * from './import-file.ts';
export * from './reimport.ts';
export * from './values.ts';
