# Programs for continuous integration that Debian 12 lacks.
name: blockdb-ci
channels:
  - conda-forge
  - nodefaults
dependencies:
  - buf=1.66.0
  - grpcurl=1.9.3
  - seaweedfs=4.18
  - traefik=3.7.1
  - vault=2.0.1
