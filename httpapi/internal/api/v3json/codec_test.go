package v3json

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
)

// Random messages of every type in the API are encoded as etcd encodes them, which is protojson without
// spaces, and are decoded again.
func TestCodecAgreesWithProtojson(t *testing.T) {
	types := 0
	protoregistry.GlobalTypes.RangeMessages(func(mt protoreflect.MessageType) bool {
		if file := mt.Descriptor().ParentFile(); file.Services().Len() == 0 || !slices.Contains([]string{"etcdserverpb", "witan.v3lockpb", "witan.v3electionpb"}, string(file.Package())) {
			return true
		}
		types++
		random := rand.New(rand.NewPCG(1, 2))
		for range 10 {
			m := mt.New()
			fill(random, m, 3)
			checkCodec(t, m.Interface())
		}
		return true
	})
	if types < 100 {
		t.Errorf("only %d types were found", types)
	}
}

func checkCodec(t *testing.T, m proto.Message) {
	t.Helper()
	spaced, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(m)
	var want bytes.Buffer
	if err != nil || json.Compact(&want, spaced) != nil {
		t.Fatal(err)
	}
	b := v3http.NewBuffer(nil)
	defer b.Release()
	if encode(b, m.ProtoReflect()); !bytes.Equal(b.B, want.Bytes()) {
		t.Errorf("%T:\n got %s\nwant %s", m, b.B, &want)
	}
	// An unknown field takes the decoder's other path.
	for _, text := range [][]byte{b.B, bytes.Replace(append([]byte(`{"unknown":1,`), b.B[1:]...), []byte(",}"), []byte("}"), 1)} {
		again := m.ProtoReflect().New().Interface()
		if err := unmarshal(text, again); err != nil || !proto.Equal(again, m) {
			t.Errorf("%T: %s is decoded as %v, %v", m, text, again, err)
		}
	}
}

// fill sets some of the fields of m.
func fill(random *rand.Rand, m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		switch {
		case random.IntN(3) == 0 || field.Message() != nil && depth == 0:
		case field.IsList():
			list := m.Mutable(field).List()
			for range random.IntN(3) {
				list.Append(randomValue(random, field, list.NewElement(), depth))
			}
		default:
			m.Set(field, randomValue(random, field, m.NewField(field), depth))
		}
	}
}

func randomValue(random *rand.Rand, field protoreflect.FieldDescriptor, zero protoreflect.Value, depth int) protoreflect.Value {
	n := random.Uint64() >> (random.IntN(3) * 32) // large, small or 0
	switch field.Kind() {
	case protoreflect.MessageKind:
		fill(random, zero.Message(), depth-1)
		return zero
	case protoreflect.BytesKind:
		return protoreflect.ValueOf([]byte("\xff\xfe\x00key")[:n%7])
	case protoreflect.StringKind:
		return protoreflect.ValueOf([]string{"", "a", "é \"\\\n"}[n%3])
	case protoreflect.BoolKind:
		return protoreflect.ValueOf(n%2 == 1)
	case protoreflect.EnumKind:
		return protoreflect.ValueOf(protoreflect.EnumNumber(n % 6))
	case protoreflect.Int64Kind:
		return protoreflect.ValueOf(int64(n))
	case protoreflect.Uint32Kind:
		return protoreflect.ValueOf(uint32(n))
	}
	return protoreflect.ValueOf(n)
}
