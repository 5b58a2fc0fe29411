export { TemplateError } from '@coffer/go-template';
export { firstBytes } from './first-bytes.ts';
export { parseNameTemplate } from './name-template.ts';
export type { NameTemplate } from './name-template.ts';
export { userNameBy } from './user-name-by.ts';
