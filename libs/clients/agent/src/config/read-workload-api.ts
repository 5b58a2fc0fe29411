import { optional } from '@coffer/config';
import type { Block } from '@coffer/config';
import type { WorkloadApiConfig } from './agent-config.ts';
import { octalMode } from './members.ts';
import type { FileReader } from './members.ts';

const SPIFFE_ID = /^spiffe:\/\/[a-z0-9._-]+\/[^\s?#]+$/;

/** @throws ConfigError */
export const readWorkloadApi = (file: FileReader, block: Block): WorkloadApiConfig =>
  file.in(block, (reader) => {
    const address = reader.text('address');
    if (!address) throw reader.error(block.at, 'workload_api: address is missing: the path of the socket');
    const spiffeId = reader.text('spiffe_id') ?? '';
    if (!SPIFFE_ID.test(spiffeId))
      throw reader.error(
        reader.position('spiffe_id'),
        'spiffe_id: expected the identity of the workload, such as spiffe://example.org/payments',
      );
    const jwtRole = reader.text('jwt_role');
    const certificateRole = reader.text('certificate_role');
    if (!jwtRole && !certificateRole)
      throw reader.error(
        block.at,
        'workload_api: expected jwt_role, such as "spiffe/role/payments", or certificate_role, such as "pki/issue/payments"',
      );
    return {
      address,
      spiffeId,
      ...optional('socketMode', octalMode(reader, 'socket_mode')),
      ...optional('socketUser', reader.text('socket_user')),
      ...optional('socketGroup', reader.text('socket_group')),
      ...optional('jwtRole', jwtRole || undefined),
      ...optional('certificateRole', certificateRole || undefined),
    };
  });
