export const invoke = async (_method: string, _args: unknown[]): Promise<unknown> => undefined;
