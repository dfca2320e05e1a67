<?xml version="1.0" encoding="UTF-8"?>
<ListBucketResult><IsTruncated>true</IsTruncated><EncodingType>url</EncodingType><NextContinuationToken>next</NextContinuationToken><Contents><Key>prod/a%20b.json</Key><LastModified>2026-01-02T03:04:05.000Z</LastModified><Size>17</Size></Contents></ListBucketResult>
