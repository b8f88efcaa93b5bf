/*
 * Writes the software bill of materials (SBOM) in the CycloneDX format. `npm sbom` describes what is
 * installed, which differs from what is bundled.
 */
import { Enums, Models, SPDX, Serialize, Spec } from '@cyclonedx/cyclonedx-library';

/**
 * The result has no date or serial number, so the same packages give the same bytes.
 * @param manifest Conclave's package.json.
 * @param packages the result of `packagesOf`.
 */
export function sbomOf(manifest, packages) {
  // Conclave gets no package URL, because its name on npm belongs to an unrelated package.
  const conclave = componentOf(Enums.ComponentType.Application, manifest);
  const bom = new Models.Bom({ metadata: new Models.Metadata({ component: conclave }) });

  for (const each of packages) {
    const library = componentOf(Enums.ComponentType.Library, each);
    library.purl = `pkg:npm/${each.name.replace('@', '%40')}@${encodeURIComponent(each.version)}`;
    bom.components.add(library);
    conclave.dependencies.add(library.bomRef);
  }

  const serializer = new Serialize.JsonSerializer(new Serialize.JSON.Normalize.Factory(Spec.Spec1dot6));
  return Buffer.from(`${serializer.serialize(bom, { space: 2 })}\n`);
}

function componentOf(type, { name, version, license }) {
  const component = new Models.Component(type, name, { version, bomRef: `${name}@${version}` });
  component.licenses.add(
    SPDX.isSupportedSpdxId(license) ? new Models.SpdxLicense(license) : new Models.NamedLicense(license),
  );
  return component;
}
