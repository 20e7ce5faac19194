apiVersion: v2
name: conclave
description: A distributed config center with locks and leader election, compatible with etcd v3.
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: '>=1.23.0-0'
