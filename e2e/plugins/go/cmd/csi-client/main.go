// Calls a CSI provider with grpc-go, as the Secrets Store CSI driver does: Version, then Mount, on one connection.
// It is in this module to share the compiled grpc-go with the test plugins.
//
//	csi-client SOCKET AUTHORITY TARGET_PATH < attributes.json > result.json
package main

import (
	"context"
	"encoding/json"
	"io"
	"log"
	"net"
	"os"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

// Values by field number. Varints stay encoded.
type message map[protowire.Number][][]byte

type object = map[string]any

func main() {
	socket, authority, targetPath := os.Args[1], os.Args[2], os.Args[3]
	attributes, err := io.ReadAll(os.Stdin)
	check(err)
	// This grpc-go would percent-encode the path that those of old drivers send, so the authority is explicit.
	connection, err := grpc.Dial(socket, grpc.WithAuthority(authority),
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(_ context.Context, path string) (net.Conn, error) { return net.Dial("unix", path) }))
	check(err)
	defer connection.Close()
	result, err := mount(connection, string(attributes), targetPath)
	if err != nil {
		failure := status.Convert(err)
		result = object{"error": object{"message": err.Error(), "code": failure.Code(), "details": failure.Message()}}
	}
	check(json.NewEncoder(os.Stdout).Encode(result))
}

func mount(connection *grpc.ClientConn, attributes, targetPath string) (object, error) {
	version, err := call(connection, "Version", "v1alpha1")
	if err != nil {
		return nil, err
	}
	response, err := call(connection, "Mount", attributes, "{}", targetPath, "420")
	if err != nil {
		return nil, err
	}
	files := []object{}
	for _, encoded := range response[3] {
		file := decode(encoded)
		mode, _ := protowire.ConsumeVarint(file[2][0])
		files = append(files, object{"path": string(file[1][0]), "mode": mode, "contents": file[3][0]})
	}
	return object{"version": string(version[1][0]), "files": files}, nil
}

// Sends the strings as fields 1, 2 and so on. Empty carries them as unknown fields, which needs no generated code.
func call(connection *grpc.ClientConn, method string, fields ...string) (message, error) {
	var encoded []byte
	for index, field := range fields {
		encoded = protowire.AppendTag(encoded, protowire.Number(index+1), protowire.BytesType)
		encoded = protowire.AppendString(encoded, field)
	}
	var request, response emptypb.Empty
	request.ProtoReflect().SetUnknown(encoded)
	err := connection.Invoke(context.Background(), "/v1alpha1.CSIDriverProvider/"+method, &request, &response)
	return decode(response.ProtoReflect().GetUnknown()), err
}

func decode(encoded []byte) message {
	fields := message{}
	for len(encoded) > 0 {
		number, kind, length := protowire.ConsumeField(encoded)
		check(protowire.ParseError(length))
		value := encoded[protowire.SizeTag(number):length]
		if kind == protowire.BytesType {
			value, _ = protowire.ConsumeBytes(value)
		}
		fields[number] = append(fields[number], value)
		encoded = encoded[length:]
	}
	return fields
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
