export { CertificateGate } from './certificate-gate.ts';
export { shownCertificates } from './shown-certificates.ts';
export { OutsideSocket, connectToOutside } from './outside-server.ts';
export { CHEAP_CURVES } from './cheap-curves.ts';
export { connectionName } from './connection-name.ts';
export { EvenTurns } from './even-turns.ts';
export { Handshakes } from './handshakes.ts';
export type { HandshakeTurns } from './handshakes.ts';
export { ONE_PIECE } from './one-piece.ts';
