import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PodFiles } from '@coffer/kubernetes-api';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { ApiServer, REVIEWER } from './api-server.fixture.ts';
import { KubernetesMethod } from './kubernetes.engine.ts';

describe('the connection test and stored secrets of the Kubernetes auth method', () => {
  let server: ApiServer;
  let engine: OpenEngine;
  let folder: string;
  let settings: Readonly<Record<string, unknown>>;
  const keep = { keep_stored_secrets: true };
  const hasToken = async (): Promise<unknown> => (await engine.read('config'))?.data?.token_reviewer_jwt_set;

  beforeEach(async () => {
    server = new ApiServer();
    settings = { kubernetes_host: await server.listen() };
    folder = mkdtempSync(join(tmpdir(), 'pod-'));
    class InPod extends KubernetesMethod {
      protected override readonly pod = new PodFiles(folder);
    }
    engine = await openEngine(new InPod(), { kind: 'auth' });
  });
  afterEach(async () => {
    await engine.close();
    server.close();
    rmSync(folder, { recursive: true });
  });

  it('tests the reviewer token without storing it', async () => {
    await engine.update('check', { ...settings, token_reviewer_jwt: REVIEWER });
    expect(server.asked).toEqual([`POST /apis/authentication.k8s.io/v1/tokenreviews ${REVIEWER}`]);
    expect(await engine.read('config')).toBeUndefined();
    await expect(engine.update('check', { ...settings, token_reviewer_jwt: 'wrong' })).rejects.toThrow(
      /^token_reviewer_jwt: .* 401/,
    );
  });

  it('keeps the stored token only on request', async () => {
    await engine.update('config', { ...settings, token_reviewer_jwt: REVIEWER });
    await engine.update('config', { ...settings, ...keep });
    expect(await hasToken()).toBe(true);
    await engine.update('config', { ...settings, ...keep, token_reviewer_jwt: '' });
    expect(await hasToken()).toBe(false);
    await engine.update('config', { ...settings, token_reviewer_jwt: REVIEWER });
    await engine.update('config', settings);
    expect(await hasToken()).toBe(false);
  });

  it.each(['config', 'check'])('%s does not send the stored token to another address', async (path) => {
    await engine.update('config', { kubernetes_host: 'http://127.0.0.1:1', token_reviewer_jwt: REVIEWER });
    await expect(engine.update(path, { ...settings, ...keep })).rejects.toThrow(
      'token_reviewer_jwt must be sent again',
    );
    expect(server.asked).toEqual([]);
  });

  it("sends the pod's token only to the stored address", async () => {
    writeFileSync(join(folder, 'token'), REVIEWER);
    const response = await engine.update('check', settings);
    expect(response?.warnings).toEqual([expect.stringContaining('only the connection')]);
    expect(server.asked.join()).not.toContain(REVIEWER);
    await engine.update('config', settings);
    await engine.update('check', {});
    expect(server.asked.at(-1)).toContain(REVIEWER);
  });
});
