/** Server settings that bound what one client can store, in bytes. */
export interface SizeLimits {
  /** `max_cubbyhole_size` */
  readonly cubbyholeBytes: number;
  /** `max_wrapped_size` */
  readonly wrappedBytes: number;
  /** `max_idempotency_size` */
  readonly idempotencyBytes: number;
  /** `max_metadata_size` */
  readonly metadataBytes: number;
  /** `max_mount_metadata_size` */
  readonly mountMetadataBytes: number;
}

export const DEFAULT_SIZE_LIMITS: SizeLimits = {
  cubbyholeBytes: 16 << 20,
  wrappedBytes: 64 << 20,
  idempotencyBytes: 256 << 20,
  metadataBytes: 128 << 10,
  mountMetadataBytes: 16 << 10,
};
