export { checkPlugin } from './check-plugin.ts';
export type { Plugin } from './plugin.ts';
export { serve } from './serve.ts';
