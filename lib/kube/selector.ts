type Labels = Readonly<Record<string, string>>;

/** A LabelSelector of Kubernetes. All its conditions must hold. */
export type Selector = {
  readonly matchLabels?: Labels | undefined;
  readonly matchExpressions?:
    | readonly {
        readonly key: string;
        readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
        readonly values?: readonly string[] | undefined;
      }[]
    | undefined;
};

export function matches({ matchLabels, matchExpressions = [] }: Selector, labels: Labels): boolean {
  // This runs for every pod and policy of a namespace, so it allocates nothing.
  for (const key in matchLabels) if (labels[key] !== matchLabels[key]) return false;
  return matchExpressions.every(({ key, operator, values = [] }) => {
    const value = labels[key];
    switch (operator) {
      case 'In':
        return value !== undefined && values.includes(value);
      // As in Kubernetes, a pod without the label matches.
      case 'NotIn':
        return value === undefined || !values.includes(value);
      case 'Exists':
        return value !== undefined;
      case 'DoesNotExist':
        return value === undefined;
    }
  });
}

/** How many labels, conditions and values a pod is compared with at most. */
export function conditionsIn({ matchLabels = {}, matchExpressions = [] }: Selector): number {
  return Object.keys(matchLabels).length + matchExpressions.reduce((sum, { values = [] }) => sum + 1 + values.length, 0);
}
