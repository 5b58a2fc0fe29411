import { SetMetadata, Injectable, applyDecorators } from '@nestjs/common';
import type { PluginInfo } from '@coffer/sdk';

/** Metadata key under which the registry finds the type among a module's providers. */
export const PLUGIN_KIND = Symbol('coffer.plugin');

const plugin = (kind: PluginInfo['kind']): ClassDecorator =>
  applyDecorators(Injectable(), SetMetadata(PLUGIN_KIND, kind));

/**
 * Marks a provider that implements `EngineType` as a secrets engine. The server's `plugins.ts` says under which names
 * it is mounted.
 */
export const SecretsEngine = (): ClassDecorator => plugin('secret');

/** Marks a provider that implements `AuthMethodType` as an auth method. */
export const AuthMethod = (): ClassDecorator => plugin('auth');

/** Marks a provider that implements `AuditDeviceType`. */
export const AuditDevice = (): ClassDecorator => plugin('audit');

/** Marks a provider that implements `SyncDestinationType`. */
export const SyncDestination = (): ClassDecorator => plugin('sync');
