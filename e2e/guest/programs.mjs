import { condaPrograms } from '../../libs/testing/dist/databases/index.js';

/** @returns {string | undefined} the directory of kubelet, kube-proxy and coredns */
export const kubeletPrograms = () => condaPrograms('kubelet', ['kubernetes-node=1.34.3', 'coredns=1.8.4']);
