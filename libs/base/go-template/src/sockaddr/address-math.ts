import { TemplateError } from '../template-error.ts';
import { choose } from './choose.ts';
import { sizeOf, startOf, widthOf } from './ip-network.ts';
import type { IpNetwork } from './ip-network.ts';

function signed(text: string): bigint {
  if (!/^[+-]\d{1,40}$/.test(text)) throw new TemplateError('math: expected a number with its sign, such as "+2"');
  return BigInt(text);
}

const OPERATIONS: Readonly<Record<string, (address: IpNetwork, operand: string) => Partial<IpNetwork>>> = {
  address: (address, operand) => ({ value: BigInt.asUintN(widthOf(address), address.value + signed(operand)) }),
  mask(address, operand) {
    const bits = Number(operand);
    if (!/^\d+$/.test(operand) || bits > widthOf(address))
      throw new TemplateError(`math: expected a mask of 0 to ${String(widthOf(address))} bits`);
    return { value: startOf({ ...address, bits }), bits: Math.min(bits, address.bits) };
  },
  network(address, operand) {
    const size = sizeOf(address);
    return { value: startOf(address) + (((signed(operand) % size) + size) % size) };
  },
};

/** `math`: moves an address, counts within its network, or masks it. @throws TemplateError */
export const calculate = <T extends IpNetwork>(address: T, operation: string, operand: string): T => ({
  ...address,
  ...choose('math', OPERATIONS, operation)(address, operand),
});
