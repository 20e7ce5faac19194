/** A map that drops its least recently written entry when it is full. */
export class BoundedMap<Value> extends Map<string, Value> {
  constructor(private readonly capacity: number) {
    super();
  }

  override set(key: string, value: Value): this {
    this.delete(key);
    if (this.size >= this.capacity) this.delete(this.keys().next().value ?? '');
    return super.set(key, value);
  }
}
