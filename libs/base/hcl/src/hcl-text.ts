/** A text as HCL has it, where `${` would begin a template. */
export const hclText = (text: string): string => JSON.stringify(text).replaceAll('${', '\\u0024{');
