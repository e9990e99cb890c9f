export const heavy: readonly string[] = [];
