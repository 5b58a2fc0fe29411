// Apart from the rest: these load a parser of YAML, which a node that only looks for its peers has no use for.
export { parseSelector, selects } from './label-selector.ts';
export type { LabelSelector } from './label-selector.ts';
export { parseObject } from './parse-object.ts';
