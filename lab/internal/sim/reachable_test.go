package sim

import (
	"reflect"
	"testing"
)

// reachableBytes estimates the memory that root keeps alive. It does not look into functions. The simulator's own records share the
// process with the peers, so the size of the heap would not tell whether a peer grows.
func reachableBytes[T any](root *T) int {
	return (&heapWalk{seen: map[heapObject]bool{}}).behind(reflect.ValueOf(root))
}

type heapObject struct {
	address uintptr
	kind    reflect.Type
}

type heapWalk struct{ seen map[heapObject]bool }

func (w *heapWalk) isNew(v reflect.Value) bool {
	object := heapObject{v.Pointer(), v.Type()}
	known := v.IsNil() || w.seen[object]
	w.seen[object] = true
	return !known
}

// behind returns the size of what v refers to, without v itself.
func (w *heapWalk) behind(v reflect.Value) (sum int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Interface:
		return w.behind(v.Elem())
	case reflect.Pointer:
		if w.isNew(v) {
			return int(v.Type().Elem().Size()) + w.behind(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			sum += w.behind(v.Field(i))
		}
	case reflect.Array:
		return w.behindElements(v)
	case reflect.Slice:
		if w.isNew(v) {
			return v.Cap()*int(v.Type().Elem().Size()) + w.behindElements(v)
		}
	case reflect.Map:
		if !w.isNew(v) {
			return 0
		}
		for key, value := range v.Seq2() {
			sum += int(key.Type().Size()+value.Type().Size()) + w.behind(key) + w.behind(value)
		}
	}
	return sum
}

func (w *heapWalk) behindElements(v reflect.Value) (sum int) {
	if v.Type().Elem().Kind() <= reflect.Complex128 { // Numbers refer to nothing.
		return 0
	}
	for i := range v.Len() {
		sum += w.behind(v.Index(i))
	}
	return sum
}

func TestReachableBytesCountsSharedMemoryOnce(t *testing.T) {
	type node struct {
		buffers map[int][]byte
		next    *node
	}
	buffer := make([]byte, 1, 10_000)
	root := &node{buffers: map[int][]byte{1: buffer, 2: buffer}}
	root.next = root
	if got := reachableBytes(root); got < 10_000 || got > 10_200 {
		t.Errorf("it counts %d bytes", got)
	}
}
