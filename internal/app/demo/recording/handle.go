package recording

// Handle lets demo.Player give the demo command access to its replay without adding to the public API. The type embeds a
// Handle under an unexported name, and callers pass it to Of.
type Handle[T any] struct{ of T }

// NewHandle returns a Handle for a value.
func NewHandle[T any](of T) Handle[T] { return Handle[T]{of} }

func (h Handle[T]) value() T { return h.of }

// Of returns the value of the Handle that holder embeds.
func Of[T any](holder interface{ value() T }) T { return holder.value() }
