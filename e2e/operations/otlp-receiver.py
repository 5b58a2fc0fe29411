"""An OTLP receiver for HTTP (JSON and protobuf) and gRPC that decodes with OpenTelemetry's own definitions.

Prints its two ports, then one line of JSON for each export. Paths that begin with /traces-only reject metrics.
"""
import base64
import gzip
import json
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import grpc
from google.protobuf import json_format
from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2 as metrics, metrics_service_pb2_grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2 as traces, trace_service_pb2_grpc


def emit(**line) -> None:
    sys.stdout.write(json.dumps(line) + "\n")
    sys.stdout.flush()


def ids_as_base64(text: str) -> str:
    """OTLP's JSON has IDs in hexadecimal, where protobuf's own JSON mapping has base64."""
    convert = lambda found: found[1] + base64.b64encode(bytes.fromhex(found[2])).decode()
    return re.sub(r'("(?:traceId|spanId|parentSpanId)":")([0-9a-f]+)', convert, text)


class Http(BaseHTTPRequestHandler):
    def read_body(self) -> bytes:
        if "content-length" in self.headers:
            return self.rfile.read(int(self.headers["content-length"]))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def do_POST(self) -> None:
        body = self.read_body()
        if self.headers["content-encoding"] == "gzip":
            body = gzip.decompress(body)
        is_traces = self.path.endswith("traces")
        message = traces.ExportTraceServiceRequest() if is_traces else metrics.ExportMetricsServiceRequest()
        if self.headers["content-type"] == "application/json":
            json_format.Parse(ids_as_base64(body.decode()), message)
        else:
            message.ParseFromString(body)
        headers = {name.lower(): value for name, value in self.headers.items()}
        emit(path=self.path, headers=headers, message=json_format.MessageToDict(message))
        self.send_response(404 if self.path.startswith("/traces-only") and not is_traces else 200)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_) -> None:
        pass


class Grpc:
    def __init__(self, response) -> None:
        self.response = response

    def Export(self, request, context):
        headers = {**dict(context.invocation_metadata()), "content-type": "application/grpc"}
        emit(headers=headers, message=json_format.MessageToDict(request))
        return self.response()


server = grpc.server(ThreadPoolExecutor(2))
trace_service_pb2_grpc.add_TraceServiceServicer_to_server(Grpc(traces.ExportTraceServiceResponse), server)
metrics_service_pb2_grpc.add_MetricsServiceServicer_to_server(Grpc(metrics.ExportMetricsServiceResponse), server)
grpc_port = server.add_insecure_port("127.0.0.1:0")
server.start()
http = ThreadingHTTPServer(("127.0.0.1", 0), Http)
emit(http=http.server_port, grpc=grpc_port)
http.serve_forever()
