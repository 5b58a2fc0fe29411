export { certify, revocationList } from './certify.ts';
export type { CertifyOptions, Certified } from './certify.ts';
export { chainOfKeys, constrainedChain, dearCertificate, dearChain, ownCurveChain } from './dear-chain.ts';
export { keyWithOwnCurve } from './own-curve.ts';
export * from './scep-client.ts';
