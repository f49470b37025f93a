apiVersion: v2
name: gradmill
description: Reproducible machine learning on CPU clusters
type: application
version: 0.1.0
appVersion: 0.1.0
