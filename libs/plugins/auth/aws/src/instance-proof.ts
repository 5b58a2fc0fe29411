import { LoginError } from '@coffer/login-method';

const ANSWER_MS_MAX = 2000;

/** The identity document of this instance and its signature, as a login sends them. @throws LoginError */
export async function instanceProof(): Promise<{ readonly identity: string; readonly signature: string }> {
  const { MetadataService } = await import('@aws-sdk/ec2-metadata-service');
  try {
    const service = new MetadataService({ httpOptions: { timeout: ANSWER_MS_MAX }, retries: 1 });
    const ask = (name: string): Promise<string> => service.request(`latest/dynamic/instance-identity/${name}`, {});
    return { identity: Buffer.from(await ask('document')).toString('base64'), signature: await ask('signature') };
  } catch (error) {
    throw new LoginError(
      `failed to get the identity document from the EC2 instance metadata service: ${(error as Error).message}`,
    );
  }
}
