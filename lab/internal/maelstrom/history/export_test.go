package history

const MaxExample = maxExample
