# For "buf lint". The standard services have the names that gRPC gave them.
version: v2
lint:
  use: [STANDARD]
  ignore: [grpc]
