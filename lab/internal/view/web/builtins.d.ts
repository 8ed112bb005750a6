// Browsers have these functions, but Debian's TypeScript 4.8 does not know them. Only .ci/lint-scripts reads this file.

interface Array<T> {
  findLast(matches: (value: T, index: number) => unknown): T | undefined;
  findLastIndex(matches: (value: T, index: number) => unknown): number;
}

type AbortSignalClass = typeof AbortSignal & { timeout(milliseconds: number): AbortSignal };
