/** What a program did and when, by its own clock, as OpenTelemetry has it. Times are since 1970, and exact to a quarter of a microsecond. */
export type Span = {
  readonly name: string;
  readonly startMs: number;
  readonly endMs: number;
  /** Those that are texts. */
  readonly attributes: Readonly<Record<string, string>>;
  /** What was reached on the way, and when. */
  readonly events: Readonly<Record<string, number>>;
};

/** Of an ExportTraceServiceRequest. We know the numbers of the few fields that we read, and step over all others: no schema is needed for that. */
export function spansIn(request: Buffer): readonly Span[] {
  const resourceSpans = all(request, 1);
  const scopeSpans = resourceSpans.flatMap((each) => all(each, 2));
  return scopeSpans.flatMap((each) => all(each, 2)).map(spanOf);
}

function spanOf(span: Buffer): Span {
  return {
    name: textOf(span, 5),
    startMs: timeOf(span, 7),
    endMs: timeOf(span, 8),
    attributes: Object.fromEntries(all(span, 9).map((attribute) => [textOf(attribute, 1), textOf(last(attribute, 2), 1)])),
    events: Object.fromEntries(all(span, 11).map((event) => [textOf(event, 2), timeOf(event, 1)])),
  };
}

function textOf(message: Buffer, field: number): string {
  return last(message, field).toString('utf8');
}

function timeOf(message: Buffer, field: number): number {
  return Number(last(message, field).readBigUInt64LE()) / 1e6;
}

/** What is written twice counts as it was written last, and what is empty may be left out. */
function last(message: Buffer, field: number): Buffer {
  return all(message, field).at(-1) ?? Buffer.alloc(0);
}

function all(message: Buffer, field: number): readonly Buffer[] {
  const values: Buffer[] = [];
  for (let at = 0; at < message.length; ) {
    const [tag, afterTag] = varint(message, at);
    const [from, to] = extent(message, afterTag, tag & 7);
    if (to > message.length) throw new Error('a protobuf message breaks off');
    if (tag >>> 3 === field) values.push(message.subarray(from, to));
    at = to;
  }
  return values;
}

/** Where a value begins and ends, by how it is written. */
function extent(message: Buffer, at: number, wireType: number): [from: number, to: number] {
  switch (wireType) {
    case 0:
      return [at, varint(message, at)[1]];
    case 1:
      return [at, at + 8];
    case 2: {
      const [length, from] = varint(message, at);
      return [from, from + length];
    }
    case 5:
      return [at, at + 4];
    default:
      throw new Error(`protobuf has no wire type ${wireType}`);
  }
}

/** Seven bits a byte, the lowest first. Exact up to 2^53: tags and lengths are smaller. */
function varint(message: Buffer, at: number): [value: number, after: number] {
  let value = 0;
  for (let scale = 1; ; scale *= 128) {
    const byte = message[at++];
    if (byte === undefined) throw new Error('a protobuf message breaks off');
    value += (byte & 127) * scale;
    if (byte < 128) return [value, at];
  }
}
