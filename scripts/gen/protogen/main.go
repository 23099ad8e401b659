// Command protogen writes the Go code of the .proto files that it is given, beside them. It needs no
// protoc. It is a module of its own, so that witan does not depend on a compiler of protocols.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"

	"github.com/bufbuild/protocompile"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/pluginpb"
)

func main() {
	for _, path := range os.Args[1:] {
		if err := generate(path); err != nil {
			fmt.Fprintf(os.Stderr, "protogen: %s: %v\n", path, err)
			os.Exit(1)
		}
	}
}

// generate writes the messages and the services of one file.
//
// The names of services are on the wire, so they are etcd's. Those of messages are only registered in the
// program, and one that also links etcd's server would panic at equal names. So they get a prefix.
func generate(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	renamed := bytes.Replace(text, []byte("\npackage "), []byte("\npackage witan."), 1)
	return errors.Join(compile(path, renamed, "protoc-gen-go"), compile(path, text, "protoc-gen-go-grpc"))
}

// compile runs one generator on text, which stands for the file at path.
func compile(path string, text []byte, tool string) error {
	// The name is registered in the program, so it includes the package to be unique.
	name := filepath.Base(filepath.Dir(path)) + "/" + filepath.Base(path)
	sources := map[string]string{name: string(text)}
	declare(sources, &pb.ResponseHeader{})
	declare(sources, &mvccpb.KeyValue{})
	compiler := protocompile.Compiler{
		Resolver:       &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)},
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	files, err := compiler.Compile(context.Background(), name)
	if err != nil {
		return err
	}
	request := &pluginpb.CodeGeneratorRequest{FileToGenerate: []string{name}}
	for i := range files[0].Imports().Len() {
		request.ProtoFile = append(request.ProtoFile, protodesc.ToFileDescriptorProto(files[0].Imports().Get(i)))
	}
	request.ProtoFile = append(request.ProtoFile, protodesc.ToFileDescriptorProto(files[0]))
	return run(tool, request, filepath.Dir(path))
}

// declare adds a stand-in for the file of one of etcd's messages. Generated code refers to the
// message by its Go type, so the names are all that is needed.
func declare(sources map[string]string, m proto.Message) {
	d := m.ProtoReflect().Descriptor()
	sources[d.ParentFile().Path()] = fmt.Sprintf(`syntax = "proto3"; package %s; option go_package = %q; message %s {}`,
		d.ParentFile().Package(), reflect.TypeOf(m).Elem().PkgPath(), d.Name())
}

// run runs a generator that go.mod lists as a tool, and writes its files into dir.
func run(tool string, request *pluginpb.CodeGeneratorRequest, dir string) error {
	in, err := proto.Marshal(request)
	if err != nil {
		return err
	}
	cmd := exec.Command("go", "tool", tool)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%s: %w", tool, err)
	}
	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(out, &response); err != nil {
		return err
	}
	if response.Error != nil {
		return fmt.Errorf("%s: %s", tool, response.GetError())
	}
	for _, f := range response.File {
		if err := os.WriteFile(filepath.Join(dir, filepath.Base(f.GetName())), []byte(f.GetContent()), 0o644); err != nil {
			return err
		}
	}
	return nil
}
