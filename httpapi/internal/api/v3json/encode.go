package v3json

import (
	"fmt"
	"strconv"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/reply"
)

// encode appends m as etcd writes it: the proto's names in the proto's order, no zero values and no
// spaces. protojson cannot be used: it puts in spaces at random, and holds the whole text in memory.
func encode(b *v3http.Buffer, m protoreflect.Message) {
	if kv, ok := m.Interface().(*mvccpb.KeyValue); ok {
		encodeKeyValue(b, kv)
		return
	}
	o := object{b: b}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if !m.Has(field) {
			continue
		}
		o.name(string(field.Name()))
		if field.IsList() {
			encodeList(b, field, m.Get(field).List())
		} else {
			encodeValue(b, field, m.Get(field))
		}
	}
	o.end()
}

func encodeList(b *v3http.Buffer, field protoreflect.FieldDescriptor, list protoreflect.List) {
	b.Text("[")
	for i := range list.Len() {
		if i > 0 {
			b.Text(",")
		}
		encodeValue(b, field, list.Get(i))
		b.Spill()
	}
	b.Text("]")
}

// encodeValue knows the kinds of field that etcd's messages have.
func encodeValue(b *v3http.Buffer, field protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch field.Kind() {
	case protoreflect.MessageKind:
		encode(b, v.Message())
	case protoreflect.BytesKind:
		b.Base64(v.Bytes())
	case protoreflect.StringKind:
		b.B = reply.AppendString(b.B, v.String())
	case protoreflect.BoolKind:
		b.B = strconv.AppendBool(b.B, v.Bool())
	case protoreflect.Int64Kind:
		encodeInt64(b, v.Int())
	case protoreflect.Uint64Kind:
		b.B = append(strconv.AppendUint(append(b.B, '"'), v.Uint(), 10), '"')
	case protoreflect.Uint32Kind:
		b.Int(int64(v.Uint()))
	case protoreflect.EnumKind:
		if known := field.Enum().Values().ByNumber(v.Enum()); known != nil {
			b.B = reply.AppendString(b.B, string(known.Name()))
		} else {
			b.Int(int64(v.Enum()))
		}
	default:
		panic(fmt.Sprintf("v3json: the field %s is of an unknown kind", field.FullName()))
	}
}

// encodeInt64 appends n as a string, because JavaScript's numbers have 53 bits.
func encodeInt64(b *v3http.Buffer, n int64) {
	b.B = append(strconv.AppendInt(append(b.B, '"'), n, 10), '"')
}

// encodeKeyValue is encode without reflection, for the message that makes up nearly all of a large response.
func encodeKeyValue(b *v3http.Buffer, kv *mvccpb.KeyValue) {
	o := object{b: b}
	o.bytes("key", kv.GetKey())
	o.int64("create_revision", kv.GetCreateRevision())
	o.int64("mod_revision", kv.GetModRevision())
	o.int64("version", kv.GetVersion())
	o.bytes("value", kv.GetValue())
	o.int64("lease", kv.GetLease())
	o.end()
}

// object appends the fields of a JSON object.
type object struct {
	b     *v3http.Buffer
	begun bool
}

func (o *object) name(name string) {
	if o.begun {
		o.b.Text(`,"`)
	} else {
		o.b.Text(`{"`)
	}
	o.begun = true
	o.b.Text(name)
	o.b.Text(`":`)
}

func (o *object) bytes(name string, p []byte) {
	if len(p) > 0 {
		o.name(name)
		o.b.Base64(p)
	}
}

func (o *object) int64(name string, n int64) {
	if n != 0 {
		o.name(name)
		encodeInt64(o.b, n)
	}
}

func (o *object) end() {
	if !o.begun {
		o.b.Text("{")
	}
	o.b.Text("}")
}
