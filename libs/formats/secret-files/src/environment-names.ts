/** From production to development. */
const STAGES = [
  ['Production', 'prod|production|prd|live'],
  ['Staging', 'stag|stage|staging|stg|pre-?prod|uat'],
  ['Test', 'test|testing|tst|qa|ci|sandbox|preview'],
  ['Development', 'dev|develop|development|local'],
] as const;

/** Any other word could name a service: `prod-db` and `prod-api` are not two environments. */
const VARIANT = String.raw`(?:af|ap|apac|asia|au|ca|ch|de|emea|eu|fr|jp|na|sa|sg|uk|us|(?:north|south)?(?:east|west)|north|south|central|blue|green|\d)\d*`;
const PATTERNS = STAGES.map(
  ([stage, names]) => [stage, new RegExp(`^(${VARIANT}[-_.])*(${names})\\d*([-_.]${VARIANT})*$`, 'i')] as const,
);

export type Stage = (typeof STAGES)[number][0];

/** Guesses what a name such as `prd` or `prod-eu` stands for. */
export const stageOf = (name: string): Stage | undefined => PATTERNS.find(([, pattern]) => pattern.test(name))?.[0];

/** An environment is a path: the secret there, and all secrets below it. */
export const isWithin = (path: string, environment: string): boolean => `${path}/`.startsWith(`${environment}/`);

export const HIDES_FOLDER =
  'This secret has the name of a folder, so "coffer run" fails for its path. ' +
  '"coffer run -recursive=false" reads only this secret. With "coffer run -recursive", the secrets in the folder ' +
  'override its keys.';
