/**
 * Adapts the types of `@kubernetes/client-node` to the plain JSON that our client returns.
 * Import that package's models with `import type`, so that none of their code is loaded.
 */

/**
 * A model as the API server sends it: read-only, and with a string for each `Date`.
 * An optional field may also be `undefined`, which `JSON.stringify` omits.
 */
export type ApiJson<Model> = Model extends Date
  ? string
  : Model extends readonly (infer Item)[]
    ? readonly ApiJson<Item>[]
    : Model extends object
      ? { readonly [Key in keyof Model]: ApiJson<Model[Key]> | UndefinedIfOptional<Model[Key]> }
      : Model;

type UndefinedIfOptional<Value> = undefined extends Value ? undefined : never;

/**
 * Some fields of a model. Those in `Present` are required, for example because the API server sets
 * them.
 */
export type ApiFields<
  Model,
  Optional extends keyof Model,
  Present extends keyof Model = never,
> = ApiJson<Partial<Pick<Model, Optional>> & Required<Pick<Model, Present>>>;
