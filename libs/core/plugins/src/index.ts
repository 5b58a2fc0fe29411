export type { PluginService } from './plugin-service.ts';
export { externalPlugins } from './plugins.part.ts';
export { lacksPluginFiles } from './missing-files.ts';
