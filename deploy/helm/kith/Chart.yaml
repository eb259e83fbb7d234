apiVersion: v2
name: kith
description: A three-node Kith cluster behind gateways that autoscale
version: 0.1.0
kubeVersion: ">=1.30.0-0"
